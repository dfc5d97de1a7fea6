# Fixes for the pinned librdkafka.

function(replace_in_file file old new)
  file(READ ${file} text)
  string(FIND "${text}" "${old}" position)
  if(position EQUAL -1)
    message(FATAL_ERROR "${file} lacks `${old}`. Update cmake/librdkafka_fixes.cmake for this version.")
  endif()
  string(REPLACE "${old}" "${new}" text "${text}")
  file(WRITE ${file} "${text}")
endfunction()

function(fix_librdkafka source)
  # The sticky assignor records its moves so that two members do not swap partitions of one topic. It uses freed
  # entries of that record once a partition moves twice, as happens when members subscribe to different topics.
  # Without the record the assignment is as balanced, and at worst contains such a swap.
  replace_in_file(${source}/src/rdkafka_sticky_assignor.c
                  "PartitionMovements_movePartition(partitionMovements,"
                  "if (0) PartitionMovements_movePartition(partitionMovements,")
  # The last broker of a cluster lists no brokers while it shuts down. A client that forgets them all never reconnects.
  replace_in_file(${source}/src/rdkafka_metadata.c "if (!has_learned_brokers) {"
                  "if (!has_learned_brokers || md->broker_cnt == 0) {")
  # A client also forgets its bootstrap servers after their first response, and then depends on the advertised
  # addresses. The proxy must go on reporting those when they are wrong or have all changed.
  replace_in_file(${source}/src/rdkafka_metadata.c "if (rkb->rkb_source == RD_KAFKA_LOGICAL)"
                  "if (rkb->rkb_source != RD_KAFKA_LEARNED)")
endfunction()
