add_library(memory_cluster STATIC
  admin_requests.cpp authorizer.cpp batch.cpp classic_group.cpp clock.cpp cluster.cpp connection.cpp consumer_group.cpp
  coordinators.cpp group_requests.cpp log.cpp log_requests.cpp network.cpp produce_run.cpp quota.cpp
  retention.cpp security_requests.cpp settings.cpp state.cpp subscription.cpp
  wire/front.cpp wire/group_front.cpp wire/group_messages.cpp wire/messages.cpp wire/socket.cpp)
target_link_libraries(memory_cluster PUBLIC kafka_client_lib)
compile_quickly(memory_cluster common_headers)

add_executable(contract_tests
  model_test.cpp
  contract/contract.cpp contract/memory_site.cpp contract/real_site.cpp
  contract/groups_test.cpp contract/logs_test.cpp contract/security_test.cpp contract/stopped_broker_test.cpp
  contract/producers_test.cpp contract/topics_test.cpp)
target_link_libraries(contract_tests PRIVATE memory_cluster kafka)
discover_tests(contract_tests contract)
