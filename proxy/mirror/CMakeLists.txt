# One library per folder. Each uses those before it; tests/scripts/test_folders.py holds the includes to the same order.
# None of them uses sockets, so they compile without Asio and run on the in-memory cluster.
set(previous kafka_client_lib)
foreach(folder model replication lifecycle verify sync access instance merge assessment preflight cutover trial)
  file(GLOB sources CONFIGURE_DEPENDS ${folder}/*.cpp)
  add_library(mirror_${folder} ${sources})
  target_link_libraries(mirror_${folder} PUBLIC ${previous})
  if(folder MATCHES "^(replication|verify|merge)$")
    target_precompile_headers(mirror_${folder} REUSE_FROM kafka_client_lib)
  else()
    optimise_lightly(mirror_${folder})
    if(NOT folder STREQUAL "model")
      target_precompile_headers(mirror_${folder} REUSE_FROM mirror_model)
    endif()
  endif()
  compile_together(mirror_${folder})
  set(previous mirror_${folder})
endforeach()
# g++ 14 takes precompiled headers only from its own level of optimisation.
get_target_property(client_headers kafka_client_lib PRECOMPILE_HEADERS)
target_precompile_headers(mirror_model PRIVATE ${client_headers})

# The threads and the group membership of a running mirror.
add_library(mirror_service service/membership.cpp service/mirror.cpp)
target_link_libraries(mirror_service PUBLIC mirror_merge clusters)
target_precompile_headers(mirror_service REUSE_FROM clusters)
compile_together(mirror_service)
