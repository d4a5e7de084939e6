# A project that takes the core in, with no build type and with settings that would each break it.
cmake_minimum_required(VERSION 3.18)
project(enclosing C CXX)
set(CMAKE_UNITY_BUILD ON)
set(CMAKE_CXX_STANDARD 20)
add_compile_options("$<$<STREQUAL:$<TARGET_PROPERTY:NAME>,mdflow>:-ffast-math;-fno-exceptions;-Wconversion;-Werror>")

enable_testing()
set(MDFLOW_TESTS ON)
add_subdirectory(../.. mdflow)

file(CONFIGURE OUTPUT optimised.cpp CONTENT "static_assert(__OPTIMIZE__);")
target_sources(mdflow PRIVATE ${PROJECT_BINARY_DIR}/optimised.cpp)
