// The C interface: arguments are checked here, and no exception gets past it.

#include "mdflow.h"

#include <cfenv>
#include <cstring>
#include <new>
#include <system_error>

#include "context.h"
#include "failure.h"
#include "levels.h"

#ifndef __OPTIMIZE__
#pragma message "mdflow is compiled without optimisation, and will be about 20 times slower than with -O3"
#endif

using namespace mdflow;

#ifndef MDFLOW_NO_PRESETS
namespace mdflow {
extern const uint32_t PRESETS[];  // weights/presets.mdflow
extern const size_t PRESETS_SIZE;
}  // namespace mdflow
#endif

namespace {

template <class... Values> void require(bool holds, const char *format, Values... values)
{
    if (!holds) throw Failure(MDFLOW_BAD_ARGUMENT, format, values...);
}

// The host may round otherwise, or trap on NaN. It gets its own modes and flags back.
class DefaultFloats {
    std::fenv_t before;

  public:
    DefaultFloats() { std::fegetenv(&before), std::fesetenv(FE_DFL_ENV); }
    ~DefaultFloats() { std::fesetenv(&before); }
};

template <class Work> mdflow_status guarded(mdflow_error *error, Work work)
{
    const DefaultFloats floats;
    const auto told = [&](const Failure &failure) {
        if (error) *error = failure.error;
        return failure.status;
    };
    try {
        work();
        return told({MDFLOW_OK, ""});
    } catch (const Failure &failure) {
        return told(failure);
    } catch (const std::system_error &) {
        return told({MDFLOW_NO_MEMORY, "The system gives no more threads; ask for fewer."});
    } catch (const std::exception &) {
        return told({MDFLOW_NO_MEMORY, "There is not enough memory; free some, or take smaller frames or a faster preset."});
    }
}

const Target &target_of(const char *name)
{
    std::vector<const Target *> usable{&BASELINE};
#ifdef MDFLOW_DISPATCH
    __builtin_cpu_init();
    if (__builtin_cpu_supports("avx2") && __builtin_cpu_supports("fma")) usable.push_back(&AVX2);
    if (usable.size() > 1 && __builtin_cpu_supports("avx512f") && __builtin_cpu_supports("avx512bw"))
        usable.push_back(&AVX512);
#endif
    if (!name) return *usable.back();
    std::string names;
    for (const Target *target : usable) {
        if (!std::strcmp(target->name, name)) return *target;
        names += (names.empty() ? "" : ", ") + std::string(target->name);
    }
    throw Failure(MDFLOW_BAD_ARGUMENT, "The instructions '%.60s' cannot be used here; choose from %s.", name, names.c_str());
}

Model model_of(const mdflow_options &options)
{
    require(!options.file || !options.buffer, "The weights are given as a file and as a buffer; set one of them to NULL.");
    require(options.buffer || !options.buffer_size, "The buffer of weights is NULL but has a size; give its address.");
    if (options.buffer) return read_model(static_cast<const uint8_t *>(options.buffer), options.buffer_size, options.preset);
    if (options.file) {
        const std::vector<uint8_t> bytes = read_file(options.file);
        return read_model(bytes.data(), bytes.size(), options.preset);
    }
#ifdef MDFLOW_NO_PRESETS
    throw Failure(MDFLOW_BAD_ARGUMENT, "This build has no weights of its own; give a file or a buffer.");
#else
    return read_model(reinterpret_cast<const uint8_t *>(PRESETS), PRESETS_SIZE, options.preset);
#endif
}

Model with_flags(Model model, size_t flags)
{
    require(flags <= MDFLOW_NO_CAMERA_STEP,
            "The flags are %.0f, but mdflow " MDFLOW_VERSION
            " has only MDFLOW_NO_CAMERA_STEP; leave out the others, or link a later library.",
            double(flags));
    const auto unwanted = [&](const Step &step) { return step.kind == CAMERA_STEP && flags & MDFLOW_NO_CAMERA_STEP; };
    model.steps.erase(std::remove_if(model.steps.begin(), model.steps.end(), unwanted), model.steps.end());
    return model;
}

// Where a blank background moves, the last step must not draw the things on it towards zero. The presets of files before
// version 8, whose last step has no layer for the confidence, keep their flow.
Model with_background(Model model, int background)
{
    for (Step &step : model.steps)
        step.without_zero = background == MDFLOW_MOVING && step.last_step && !step.last_step->confidence.empty();
    return model;
}

int threads_of(int asked)
{
    require(asked >= 0 && asked <= MDFLOW_MAX_THREADS, "Expected 1 to %d threads, or 0 for one a core, got %d.",
            MDFLOW_MAX_THREADS, asked);
#if defined(__EMSCRIPTEN__) && !defined(__EMSCRIPTEN_PTHREADS__)
    return 1;
#else
    return asked;
#endif
}

// Of a caller whose header may be an earlier or a later one. `first_size`: that of the struct when it was introduced.
template <class Args> Args checked_args(const Args *args, size_t first_size = sizeof(Args))
{
    constexpr size_t LARGEST = 4096;
    require(args, "The arguments are NULL; give the address of their struct.");
    const char *bytes = reinterpret_cast<const char *>(args);
    size_t size;
    std::memcpy(&size, bytes, sizeof size);
    require(size >= first_size && size <= LARGEST, "struct_size is %.0f; set it to the sizeof of its struct, %d.",
            double(size), int(sizeof(Args)));
    const size_t known = std::min(size, sizeof(Args));
    require(std::all_of(bytes + known, bytes + size, [](char byte) { return !byte; }),
            "The arguments set a field that mdflow " MDFLOW_VERSION " does not have; leave it 0, or link a later library.");
    Args all{};
    std::memcpy(&all, bytes, known);
    return all;
}

// With its stride filled in.
mdflow_image checked_image(mdflow_image image, int which)
{
    constexpr int BYTES[] = {1, 3, 3, 4, 4, 2, 4};  // of a pixel, by format
    require(image.pixels, "Image %d or its pixels are NULL; give both frames.", which);
    const int width = image.width, height = image.height, format = image.format;
    require(std::min(width, height) >= 1 && std::max(width, height) <= MDFLOW_MAX_SIDE &&
                int64_t(width) * height <= MDFLOW_MAX_PIXELS,
            "Image %d is %d wide and %d high; expected sides of 1 to %d and at most %d pixels.", which, width, height,
            MDFLOW_MAX_SIDE, MDFLOW_MAX_PIXELS);
    require(format >= MDFLOW_GRAY && format <= MDFLOW_GRAY_FLOAT,
            "Image %d has the format %d; expected MDFLOW_GRAY, _RGB, _BGR, _RGBA, _BGRA, _GRAY16 or _GRAY_FLOAT.", which,
            format);
    const int row = width * BYTES[format];
    if (!image.stride) image.stride = row;
    require(image.stride >= size_t(row) && image.stride <= size_t(PTRDIFF_MAX / height),
            "Image %d has a stride of %.0f; expected the bytes from one row down to the next, at least %d, or 0.", which,
            double(Index(image.stride)), row);
    return image;
}

void compute(mdflow_context &context, const mdflow_compute_args &args)
{
    mdflow_image images[] = {checked_image(args.image1, 1), checked_image(args.image2, 2)};
    const auto &[one, two] = images;
    const mdflow_outputs &outputs = args.outputs;
    require(one.width == two.width && one.height == two.height,
            "Both images must have the same size, got widths of %d and %d and heights of %d and %d.", one.width, two.width,
            one.height, two.height);
    require(one.format == two.format || std::max(one.format, two.format) < MDFLOW_GRAY16,
            "The images differ in depth; give both in 8 bits, both in 16, or both as floats.");
    require((!args.black && !args.white) || (args.black < args.white && std::isfinite(double(args.white) - args.black)),
            "Black is %g and white %g; expected finite values with black below white, or both 0.", args.black, args.white);
    require(outputs.flow || outputs.occlusion || outputs.confidence || outputs.backward_flow || outputs.backward_occlusion ||
                outputs.backward_confidence,
            "All outputs are NULL; give an array for the flow.");
    if (context.width != one.width || context.height != one.height) context.team.release_memory();
    context.width = one.width, context.height = one.height;
    const Team::Lead lead(context.team);
    Buffer<uint8_t> stretched;
    if (one.format == MDFLOW_GRAY16) stretched = to_8_bits<uint16_t>(images, {args.black, args.white});
    if (one.format == MDFLOW_GRAY_FLOAT) stretched = to_8_bits<float>(images, {args.black, args.white});
    context.target.compute({context.model, one, two, outputs, context.still_background, context.team.kept()});
}

template <class Struct> Struct or_zeros(const Struct *given) { return given ? *given : Struct{}; }

}  // namespace

mdflow_status mdflow_create(const mdflow_options *options, mdflow_context **context, mdflow_error *error)
{
    const mdflow_create_args args = {sizeof args, or_zeros(options), 0};
    return mdflow_create_ex(&args, context, error);
}

mdflow_status mdflow_create_ex(const mdflow_create_args *args, mdflow_context **context, mdflow_error *error)
{
    return guarded(error, [&] {
        require(context, "The place for the context is NULL; give the address of a pointer.");
        *context = nullptr;
        const mdflow_create_args all = checked_args(args, offsetof(mdflow_create_args, flags));
        const mdflow_options &given = all.options;
        require(given.background == MDFLOW_STILL || given.background == MDFLOW_MOVING,
                "The background is %d; expected MDFLOW_STILL or MDFLOW_MOVING.", given.background);
        *context = new mdflow_context{target_of(given.instructions),
                                      with_background(with_flags(model_of(given), all.flags), given.background),
                                      given.background == MDFLOW_STILL, Team(threads_of(given.threads))};
    });
}

mdflow_status mdflow_compute(mdflow_context *context, const mdflow_image *image1, const mdflow_image *image2,
                             const float *before, const mdflow_outputs *outputs, mdflow_error *error)
{
    const mdflow_compute_args args = {sizeof args, or_zeros(image1), or_zeros(image2), before, or_zeros(outputs), 0, 0};
    return mdflow_compute_ex(context, &args, error);
}

mdflow_status mdflow_compute_ex(mdflow_context *context, const mdflow_compute_args *args, mdflow_error *error)
{
    const mdflow_status status = guarded(error, [&] {
        require(context, "The context is NULL; make one with mdflow_create.");
        compute(*context, checked_args(args));
    });
    if (status == MDFLOW_NO_MEMORY) context->team.release_memory();
    return status;
}

void mdflow_destroy(mdflow_context *context) { delete context; }

const char *mdflow_preset(const mdflow_context *context) { return context ? context->model.name.c_str() : ""; }

const char *mdflow_instructions(const mdflow_context *context) { return context ? context->target.name : ""; }

const char *mdflow_version(void) { return MDFLOW_VERSION; }
