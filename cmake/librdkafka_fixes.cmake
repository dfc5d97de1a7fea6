# Fixes for three crashes of the pinned librdkafka. Upstream has fixed all of them by 2.14.2.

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
  # A recreated topic leaves a freed entry in the metadata cache's index by topic id (upstream issue 4964).
  replace_in_file(${source}/src/rdkafka_metadata_cache.c "} else if (old && " "} if (old && old != old_by_id && ")
  # Metadata with a topic error can name a partition that the client does not have (upstream issue 4907).
  replace_in_file(${source}/src/rdkafka_topic.c
                  "else if (leader_epoch < rktp->" "else if (rktp && leader_epoch < rktp->")
  # A consumer that leaves its group without a coordinator logs through a null broker.
  replace_in_file(${source}/src/rdkafka_cgrp.c [[(rkb->rkb_rk, CGRP, "LEAVEGROUP"]] [[(rk, CGRP, "LEAVEGROUP"]])
endfunction()
