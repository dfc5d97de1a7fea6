# The compiler's and the linker's protections, for the program and for the librdkafka that is linked into it.
# tests/support/hardening.py looks for them in the result.
set(hardening_flags -fstack-protector-strong -fstack-clash-protection -Wformat -Werror=format-security)

set(processor "${CMAKE_SYSTEM_PROCESSOR}")
if(NOT processor)  # under `cmake -P`
  cmake_host_system_information(RESULT processor QUERY OS_PLATFORM)
endif()
if(processor STREQUAL "x86_64")
  list(APPEND hardening_flags -fcf-protection=full)
elseif(processor STREQUAL "aarch64")
  list(APPEND hardening_flags -mbranch-protection=standard)
endif()

# These have an effect only in optimised code. Ubuntu's compiler predefines the macro.
set(fortify_flags -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=3)
set(hardening_link_flags -pie LINKER:-z,relro,-z,now,-z,noexecstack)
