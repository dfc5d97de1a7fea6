add_library(standby OBJECT command.cpp merge_run.cpp mirror_process.cpp oracle.cpp random_run.cpp world.cpp)
target_link_libraries(standby PUBLIC memory_cluster mirror_trial)
target_precompile_headers(standby REUSE_FROM kafka_client_lib)

add_executable(standby_simulation main.cpp)
target_link_libraries(standby_simulation PRIVATE standby)
add_executable(merge_simulation merge_main.cpp)
target_link_libraries(merge_simulation PRIVATE standby)

add_folder_tests(standby backfill_test.cpp lineage_test.cpp
  deletion_test.cpp holes_test.cpp operations_test.cpp ownership_test.cpp platforms_test.cpp
  readiness_test.cpp records_test.cpp remedies_test.cpp merge_plan_test.cpp merge_test.cpp merge_recovery_test.cpp
  internal_topics_test.cpp own_settings_test.cpp recreation_test.cpp late_start_test.cpp held_records_test.cpp)
compile_together(standby standby_tests)
