add_subdirectory(filters)

add_folder_library(relay asio_headers
  HOT session/deadlines.cpp session/events.cpp session/gating.cpp session/session.cpp
  LINKS filters state kafka)

add_subdirectory(preflight)
