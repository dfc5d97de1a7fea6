/* Part of rdkafka_broker.c; see librdkafka_fixes.cmake.
 *
 * A new connection asks for the broker's cluster id as the last step of its setup, when no other request can be sent
 * yet. It is closed unless the program's callback accepts that id. */

int (*rd_kafka_accepts_cluster)(const char *bootstrap_servers, const char *broker, const char *cluster_id);

static void rd_kafka_broker_connect_checked(rd_kafka_broker_t *rkb);

static void rd_kafka_broker_handle_cluster_id(rd_kafka_t *rk, rd_kafka_broker_t *rkb, rd_kafka_resp_err_t err,
                                              rd_kafka_buf_t *rkbuf, rd_kafka_buf_t *request, void *opaque) {
  const int log_decode_errors = LOG_ERR; /* for the macros below, which jump to err_parse */
  int32_t brokers;
  rd_kafkap_str_t encoded_id;
  char *cluster_id;
  char broker[RD_KAFKA_NODENAME_SIZE];

  if (err == RD_KAFKA_RESP_ERR__DESTROY || !rkb->rkb_transport) return; /* the connection has failed already */
  if (err) goto err_parse;

  rd_kafka_buf_skip(rkbuf, 4); /* ThrottleTimeMs */
  rd_kafka_buf_read_i32(rkbuf, &brokers);
  for (; brokers > 0; brokers--) {
    rd_kafka_buf_skip(rkbuf, 4);  /* NodeId */
    rd_kafka_buf_skip_str(rkbuf); /* Host */
    rd_kafka_buf_skip(rkbuf, 4);  /* Port */
    rd_kafka_buf_skip_str(rkbuf); /* Rack */
  }
  rd_kafka_buf_read_str(rkbuf, &encoded_id);
  RD_KAFKAP_STR_DUPA(&cluster_id, &encoded_id);

  rd_kafka_broker_lock(rkb);
  rd_strlcpy(broker, rkb->rkb_nodename, sizeof(broker));
  rd_kafka_broker_unlock(rkb);
  if (rd_kafka_accepts_cluster(rk->rk_conf.brokerlist, broker, cluster_id))
    rd_kafka_broker_connect_checked(rkb);
  else
    rd_kafka_broker_fail(rkb, LOG_ERR, RD_KAFKA_RESP_ERR__TRANSPORT, "Broker of another cluster, %s", cluster_id);
  return;

err_parse:
  rd_kafka_broker_fail(rkb, LOG_ERR, RD_KAFKA_RESP_ERR__TRANSPORT, "No response with the cluster id: %s",
                       rd_kafka_err2str(err ? err : rkbuf->rkbuf_err));
}

void rd_kafka_broker_connect_up(rd_kafka_broker_t *rkb) {
  const int16_t version = 4; /* every Kafka from 0.11 on has it */
  rd_kafka_buf_t *request;

  if (!rd_kafka_accepts_cluster || !rkb->rkb_rk->rk_conf.brokerlist || rkb->rkb_reauth_in_progress ||
      rd_kafka_broker_ApiVersion_supported(rkb, RD_KAFKAP_Metadata, version, version, NULL) != version) {
    rd_kafka_broker_connect_checked(rkb);
    return;
  }
  rd_kafka_broker_lock(rkb);
  rd_kafka_broker_set_state(rkb, RD_KAFKA_BROKER_STATE_AUTH_REQ);
  rd_kafka_broker_unlock(rkb);
  rkb->rkb_ts_connect = rd_clock(); /* a slow login must not use up the time for this step */

  request = rd_kafka_buf_new_request(rkb, RD_KAFKAP_Metadata, 1, 5);
  request->rkbuf_prio = RD_KAFKA_PRIO_FLASH;
  request->rkbuf_max_retries = RD_KAFKA_REQUEST_NO_RETRIES;
  rd_kafka_buf_write_i32(request, 0);         /* Topics */
  rd_kafka_buf_write_bool(request, rd_false); /* AllowAutoTopicCreation */
  rd_kafka_buf_ApiVersion_set(request, version, 0);
  rd_kafka_broker_buf_enq1(rkb, request, rd_kafka_broker_handle_cluster_id, NULL);
}
