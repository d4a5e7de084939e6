# WebAssembly, on one thread: mdflow.js defines createMdflow(), which loads mdflow.wasm and has the functions of mdflow.h.
if(NOT MDFLOW_SCALAR)
  target_compile_options(mdflow PRIVATE -msimd128)
endif()
target_compile_options(mdflow PRIVATE -fwasm-exceptions)
set_source_files_properties(src/model.cpp src/network.cpp PROPERTIES COMPILE_OPTIONS -Os) # they only read the file
set_source_files_properties(src/baseline.cpp PROPERTIES COMPILE_OPTIONS -O2) # a page has to load it
target_link_options(mdflow INTERFACE -fwasm-exceptions -sALLOW_MEMORY_GROWTH -sMAXIMUM_MEMORY=2GB)

function(mdflow_module target source)
  add_executable(${target} ${ARGN} ${source})
  set_target_properties(${target} PROPERTIES OUTPUT_NAME mdflow)
  target_link_libraries(${target} PRIVATE mdflow)
  target_link_options(${target} PRIVATE --no-entry -sMODULARIZE -sEXPORT_NAME=createMdflow -sFILESYSTEM=0
    -sEXPORTED_FUNCTIONS=_mdflow_create,_mdflow_create_ex,_mdflow_compute,_mdflow_compute_ex,_mdflow_destroy,_mdflow_preset,_mdflow_instructions,_mdflow_version,_malloc,_free
    -sEXPORTED_RUNTIME_METHODS=UTF8ToString,stringToUTF8,HEAPU8,HEAPU16,HEAPU32,HEAPF32)
endfunction()

file(CONFIGURE OUTPUT module.cpp CONTENT "")
mdflow_module(mdflow_js ${PROJECT_BINARY_DIR}/module.cpp)

# page/mdflow.js, for the worker of `mdflow demo --static`. Its own C interface takes the place of the library's, so the
# built-in weights are not linked.
mdflow_module(mdflow_page src/mdflow.cpp EXCLUDE_FROM_ALL)
set_target_properties(mdflow_page PROPERTIES RUNTIME_OUTPUT_DIRECTORY page)
target_compile_features(mdflow_page PRIVATE cxx_std_17)
target_compile_options(mdflow_page PRIVATE -fwasm-exceptions -DMDFLOW_NO_PRESETS -Os)
target_link_options(mdflow_page PRIVATE -sENVIRONMENT=worker -sMALLOC=emmalloc -Oz) # the smaller allocator
