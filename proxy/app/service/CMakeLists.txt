add_folder_library(service asio_headers LINKS relay_preflight merge mirror switching)
