add_subdirectory(filters)

add_folder_library(relay asio_headers
  HOT session/deadlines.cpp session/gating.cpp session/observer.cpp session/session.cpp session/state.cpp
  LINKS filters state kafka)

add_subdirectory(preflight)
