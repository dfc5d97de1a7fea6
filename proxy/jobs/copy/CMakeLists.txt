add_folder_library(copy common_headers
  HOT reading/*.cpp
  DEMO reading/cleaned_tail.cpp reading/committed_filter.cpp reading/own_id.cpp reading/padding.cpp reading/read.cpp
  LINKS checks)
