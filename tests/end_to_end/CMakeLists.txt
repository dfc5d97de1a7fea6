# Ordinary clients for the tests on real Kafka, which are Python programs that ./test.sh runs.
add_executable(kafka_client kafka_client.cpp)
target_link_libraries(kafka_client PRIVATE dev rdkafka)
add_executable(librdkafka_job clients/librdkafka_job.cpp)
target_link_libraries(librdkafka_job PRIVATE dev rdkafka)
optimise_lightly(kafka_client)
optimise_lightly(librdkafka_job)
