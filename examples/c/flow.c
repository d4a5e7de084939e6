/* The flow of two binary .ppm or .pgm images, as a .flo file. */

#include <mdflow.h>
#include <stdio.h>
#include <stdlib.h>

static void fail(const char *text, const char *name) { fprintf(stderr, "%s%s\n", text, name), exit(1); }

static mdflow_image read_image(const char *path)
{
    FILE *file = fopen(path, "rb");
    int kind, width, height, white;
    if (!file || fscanf(file, "P%1d %5d %5d %5d%*c", &kind, &width, &height, &white) != 4 || kind < 5 || kind > 6 ||
        width < 1 || height < 1 || white != 255)
        fail("Expected a binary .ppm or .pgm image of 8 bits, without comments: ", path);
    const size_t stride = (size_t)width * (kind == 6 ? 3 : 1);
    uint8_t *pixels = calloc(height, stride);
    if (!pixels || fread(pixels, stride, height, file) != (size_t)height) fail("Cannot read all pixels of ", path);
    fclose(file);
    return (mdflow_image){pixels, width, height, stride, kind == 6 ? MDFLOW_RGB : MDFLOW_GRAY};
}

int main(int count, char **arguments)
{
    if (count != 4 && count != 5) fail("Usage: flow 1.ppm 2.ppm OUT.flo [WEIGHTS.mdflow]", "");
    const mdflow_image one = read_image(arguments[1]), two = read_image(arguments[2]);
    const size_t pixels = (size_t)one.width * one.height, vector = 2 * sizeof(float);
    const mdflow_options options = {.file = count == 5 ? arguments[4] : NULL}; /* or .preset = "fast" */
    const mdflow_outputs outputs = {.flow = calloc(pixels, vector)};
    mdflow_context *context;
    mdflow_error error;
    if (mdflow_create(&options, &context, &error) || mdflow_compute(context, &one, &two, NULL, &outputs, &error))
        fail(error.text, "");
    mdflow_destroy(context);

    const int32_t size[] = {one.width, one.height};
    FILE *out = fopen(arguments[3], "wb");
    if (!out || fputs("PIEH", out) < 0 || !fwrite(size, sizeof size, 1, out) ||
        fwrite(outputs.flow, vector, pixels, out) != pixels || fclose(out))
        fail("Cannot write ", arguments[3]);
    free(outputs.flow), free((void *)one.pixels), free((void *)two.pixels);
}
