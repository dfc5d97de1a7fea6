add_library(mapping
  base64url.cpp cluster_id.cpp next_translation.cpp outcome.cpp pid_mapper.cpp topic_id.cpp translation.cpp
  state/impl.cpp state/ledger.cpp state/log_partition.cpp state/records.cpp state/salt.cpp state/situation.cpp
  state/state.cpp state/works.cpp)
target_link_libraries(mapping PUBLIC dev Boost::headers)
compile_together(mapping)
