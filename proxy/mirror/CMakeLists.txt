# One library per folder. Each uses those before it; tests/scripts/test_folders.py holds the includes to the same order.
# None of them uses sockets, so they compile without Asio and run on the in-memory cluster.
set(previous kafka_client_lib)
foreach(folder model replication lifecycle verify sync access instance merge assessment preflight cutover)
  file(GLOB sources CONFIGURE_DEPENDS ${folder}/*.cpp)
  add_library(mirror_${folder} ${sources})
  target_link_libraries(mirror_${folder} PUBLIC ${previous})
  target_precompile_headers(mirror_${folder} REUSE_FROM kafka_client_lib)
  compile_together(mirror_${folder})
  set(previous mirror_${folder})
endforeach()
optimise_lightly(mirror_lifecycle mirror_sync mirror_access mirror_assessment mirror_preflight mirror_cutover)

# The threads and the group membership of a running mirror.
add_library(mirror_service service/membership.cpp service/mirror.cpp)
target_link_libraries(mirror_service PUBLIC mirror_merge clusters)
target_precompile_headers(mirror_service REUSE_FROM clusters)
compile_together(mirror_service)
