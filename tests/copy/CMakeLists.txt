# The world in which mirrors, merges and commands run between clusters in memory.
add_library(standby OBJECT command.cpp mirror_process.cpp oracle.cpp world.cpp)
target_link_libraries(standby PUBLIC memory_cluster merge mirror_trial)
target_precompile_headers(standby REUSE_FROM kafka_client_lib)
compile_together(standby)
