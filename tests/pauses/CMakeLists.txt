# What `scripts/test --pauses SEED` loads into the programs under test.
add_library(pauses_preload SHARED preload.c)
set_target_properties(pauses_preload PROPERTIES C_VISIBILITY_PRESET default C_STANDARD 17)
target_compile_options(pauses_preload PRIVATE -Wall -Wextra -O2 -U_FORTIFY_SOURCE -fno-sanitize=all)
target_link_options(pauses_preload PRIVATE -fno-sanitize=all)
target_link_libraries(pauses_preload PRIVATE ${CMAKE_DL_LIBS})

find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME pauses COMMAND Python3::Interpreter "${CMAKE_CURRENT_SOURCE_DIR}/pauses_test.py" "$<TARGET_FILE:pauses_preload>")
set_tests_properties(pauses PROPERTIES TIMEOUT 120)
