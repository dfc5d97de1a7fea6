add_folder_library(merge common_headers
  HOT inspect/earlier_copies/overlap.cpp inspect/verify/comparison.cpp inspect/verify/destination_search.cpp
      inspect/verify/sought_records.cpp inspect/verify/superseded.cpp inspect/verify/tally.cpp
      matching/*.cpp schemas/id_detector.cpp sending/batch_queue.cpp sending/outgoing_batches.cpp sending/run_writer.cpp
  DEMO model/hashed_records.cpp model/labels.cpp sending/merge_plan.cpp
  LINKS copy state_topic)
