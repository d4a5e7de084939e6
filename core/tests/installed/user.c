/* The installed header and library, from plain C. */

#include <mdflow.h>

int main(void)
{
    const uint8_t pixel = 0;
    float flow[2];
    const mdflow_image image = {&pixel, 1, 1, 1, MDFLOW_GRAY};
    const mdflow_outputs outputs = {.flow = flow};
    mdflow_context *context;
    const int failed = mdflow_create(NULL, &context, NULL) || mdflow_compute(context, &image, &image, NULL, &outputs, NULL);
    mdflow_destroy(context);
    return failed;
}
