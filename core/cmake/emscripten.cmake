# WebAssembly, on one thread: mdflow.js defines createMdflow(), which loads mdflow.wasm and has the functions of mdflow.h.
if(NOT MDFLOW_SCALAR)
  target_compile_options(mdflow PRIVATE -msimd128)
endif()
target_compile_options(mdflow PRIVATE -fwasm-exceptions)
target_link_options(mdflow INTERFACE -fwasm-exceptions -sALLOW_MEMORY_GROWTH -sMAXIMUM_MEMORY=2GB)

file(CONFIGURE OUTPUT module.cpp CONTENT "")
add_executable(mdflow_js ${PROJECT_BINARY_DIR}/module.cpp)
set_target_properties(mdflow_js PROPERTIES OUTPUT_NAME mdflow)
target_link_libraries(mdflow_js PRIVATE mdflow)
target_link_options(mdflow_js PRIVATE --no-entry -sMODULARIZE -sEXPORT_NAME=createMdflow -sFILESYSTEM=0
  -sEXPORTED_FUNCTIONS=_mdflow_create,_mdflow_compute,_mdflow_destroy,_mdflow_preset,_mdflow_instructions,_mdflow_version,_malloc,_free
  -sEXPORTED_RUNTIME_METHODS=UTF8ToString,stringToUTF8)
