# Measures the proxy beside a relay that looks at nothing; see README.md. Built as released, by `measure.py`.
add_executable(traffic EXCLUDE_FROM_ALL traffic.cpp)
target_link_libraries(traffic PRIVATE dev Boost::headers Threads::Threads OpenSSL::SSL)
