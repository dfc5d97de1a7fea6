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
  # A cooperative member that has lost its member id and is joining again does not count as rebalancing. A new
  # subscription then fails an assertion. It is postponed instead, as it is for a member with an id.
  replace_in_file(${source}/src/rdkafka_cgrp.c
                  "rkcg->rkcg_next_unsubscribe  = rd_false;

        if (RD_KAFKA_CGRP_REBALANCING(rkcg)) {"
                  "rkcg->rkcg_next_unsubscribe  = rd_false;

        if (RD_KAFKA_CGRP_REBALANCING(rkcg) ||
            (rktparlist && rd_kafka_cgrp_rebalance_protocol(rkcg) == RD_KAFKA_REBALANCE_PROTOCOL_COOPERATIVE &&
             (rkcg->rkcg_join_state == RD_KAFKA_CGRP_JOIN_STATE_WAIT_JOIN ||
              rkcg->rkcg_join_state == RD_KAFKA_CGRP_JOIN_STATE_WAIT_METADATA))) {")
  # The last broker of a cluster lists no brokers while it shuts down. A client that forgets them all never reconnects.
  replace_in_file(${source}/src/rdkafka_metadata.c "if (!has_learned_brokers) {"
                  "if (!has_learned_brokers || md->broker_cnt == 0) {")
  # A client also forgets its bootstrap servers after their first response, and then depends on the advertised
  # addresses. The proxy must go on reporting those when they are wrong or have all changed.
  replace_in_file(${source}/src/rdkafka_metadata.c "if (rkb->rkb_source == RD_KAFKA_LOGICAL)"
                  "if (rkb->rkb_source != RD_KAFKA_LEARNED)")
  # An idempotent producer sends nothing while a partition has five records in flight, or any at its former leader. It
  # still wakes up at once for the next batch, and so takes a whole core until the broker responds. It now sleeps, but
  # only for 10 ms, because the former leader's response does not wake it.
  replace_in_file(${source}/src/rdkafka_broker.c "inflight = rd_atomic32_get(&rktp->rktp_msgs_inflight);"
                  "inflight = rd_atomic32_get(&rktp->rktp_msgs_inflight);
                if (inflight >= (rktp->rktp_eos.wait_drain ? 1 : RD_KAFKA_IDEMP_MAX_INFLIGHT))
                        *next_wakeup = RD_MAX(*next_wakeup, now + 10 * 1000);")
  # A consumer has no fetch sessions, so only a long wait makes an idle one cheap. But its partitions start one after
  # another, and each would wait for the request in flight. So the wait is short in a connection's first minute.
  replace_in_file(${source}/src/rdkafka_fetcher.c "rd_kafka_buf_write_i32(rkbuf, rkb->rkb_rk->rk_conf.fetch_wait_max_ms);"
                  "rd_kafka_buf_write_i32(rkbuf, RD_MIN(rkb->rkb_rk->rk_conf.fetch_wait_max_ms,
                                             now - rkb->rkb_ts_state < 60 * 1000 * 1000 ? 500 : INT32_MAX));")
  # A client only logs that the cluster id has changed, and writes to whichever cluster an address leads to. Each
  # connection now checks the id first.
  file(COPY ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/librdkafka_cluster_check.c DESTINATION ${source}/src)
  replace_in_file(${source}/src/rdkafka_broker.c "void rd_kafka_broker_connect_up(rd_kafka_broker_t *rkb) {"
                  "#include \"librdkafka_cluster_check.c\"
static void rd_kafka_broker_connect_checked(rd_kafka_broker_t *rkb) {")
endfunction()
