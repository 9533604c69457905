# Link-time and profile-guided optimization with GCC, for the packages. bench/train makes the profile. It is part of the
# sources, because no two trainings give the same counts, and the packages must be reproducible.

set(ETCDPP_PROFILE "" CACHE STRING "generate: count what runs; use: optimize with package/profile.tar.xz")
if(NOT ETCDPP_PROFILE)
  return()
endif()

# The profile has one file for each batch of this size. With another size, bench/train must make a new profile.
set(ETCDPP_BATCH_SIZE 16)

list(PREPEND CMAKE_CXX_COMPILER_LAUNCHER "${CMAKE_SOURCE_DIR}/package/compile_with_relative_paths.py" "${CMAKE_SOURCE_DIR}" "${CMAKE_BINARY_DIR}")
if(ETCDPP_PROFILE STREQUAL "generate")
  add_compile_options(-fprofile-generate)
  add_link_options(-fprofile-generate)
  return()
endif()

# GCC reads the profile of each object file from a .gcda file in the same folder.
set(profile "${CMAKE_SOURCE_DIR}/package/profile.tar.xz")
file(GLOB_RECURSE old_counts "${CMAKE_BINARY_DIR}/*.gcda")
if(old_counts)
  file(REMOVE ${old_counts})
endif()
file(ARCHIVE_EXTRACT INPUT "${profile}" DESTINATION "${CMAKE_BINARY_DIR}")

# With the hash in each command, a new profile compiles everything again.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${profile}")
file(SHA256 "${profile}" profile_hash)
add_compile_definitions(ETCDPP_PROFILE_HASH=${profile_hash})

# A function that the training did not run, or that has changed since, is optimized as without a profile.
add_compile_options(-flto=auto -fprofile-use -fprofile-correction -fprofile-partial-training -Wno-missing-profile -Wno-coverage-mismatch)
# At link time, GCC 12 warns of overflows in branches of std::string and fmt that cannot run. Other presets keep the warnings.
add_link_options(-flto=auto -Wno-stringop-overflow -Wno-stringop-overread)
