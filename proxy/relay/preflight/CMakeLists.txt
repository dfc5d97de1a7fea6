# Only the commands run these checks, so the demo need not wait for them to compile.
add_folder_library(relay_preflight asio_headers LINKS relay checks)
