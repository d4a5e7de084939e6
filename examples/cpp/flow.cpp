// Optical flow of two images, or of two frames of a camera, by a file that `mdflow export` wrote.
//
//   flow MODEL.onnx FRAME1 FRAME2 OUT     OUT.flo and a picture of it, OUT.ppm
//   flow MODEL.onnx CAMERA OUT            the same of two frames of camera 0, 1, ... (needs OpenCV)

#include <algorithm>
#include <chrono>
#include <cmath>
#include <cstdint>
#include <fstream>
#include <iostream>
#include <stdexcept>
#include <string>
#include <vector>

#include <openvino/openvino.hpp>
#ifdef WITH_OPENCV
#include <opencv2/imgcodecs.hpp>
#include <opencv2/videoio.hpp>
#endif

struct Image {  // RGB, row by row
    int width = 0, height = 0;
    std::vector<uint8_t> pixels;
};

#ifdef WITH_OPENCV
Image from_opencv(const cv::Mat& bgr, const std::string& name) {
    if (bgr.empty()) throw std::runtime_error("Cannot read " + name + ".");
    Image image{bgr.cols, bgr.rows, std::vector<uint8_t>(3 * bgr.total())};
    for (int y = 0; y < bgr.rows; ++y)
        for (int x = 0; x < bgr.cols; ++x)
            for (int c = 0; c < 3; ++c)
                image.pixels[3 * (y * size_t(bgr.cols) + x) + c] = bgr.at<cv::Vec3b>(y, x)[2 - c];
    return image;
}

Image read_image(const std::string& path) { return from_opencv(cv::imread(path, cv::IMREAD_COLOR), path); }

std::vector<Image> two_camera_frames(int index) {
    cv::VideoCapture camera(index);
    cv::Mat frame;
    for (int i = 0; i < 10; ++i) camera.read(frame);  // until its exposure has settled
    std::vector<Image> frames;
    for (int i = 0; i < 2; ++i) {
        camera.read(frame);
        frames.push_back(from_opencv(frame, "camera " + std::to_string(index)));
    }
    return frames;
}
#else
Image read_image(const std::string& path) {
    std::ifstream file(path, std::ios::binary);
    std::string kind;
    Image image;
    int largest = 0;
    file >> kind >> image.width >> image.height >> largest;
    if (!file || kind != "P6" || largest != 255 || image.width < 1 || image.height < 1)
        throw std::runtime_error(path + " is not a binary .ppm file; build with OpenCV to read others.");
    file.get();
    image.pixels.resize(3 * size_t(image.width) * image.height);
    if (!file.read(reinterpret_cast<char*>(image.pixels.data()), std::streamsize(image.pixels.size())))
        throw std::runtime_error(path + " ends too early.");
    return image;
}

std::vector<Image> two_camera_frames(int) { throw std::runtime_error("A camera needs OpenCV; install it and build anew."); }
#endif

// An image as the file takes it, plane by plane.
ov::Tensor as_tensor(const Image& image, const ov::Shape& shape) {
    if (size_t(image.height) != shape[2] || size_t(image.width) != shape[3])
        throw std::runtime_error("The file takes frames of " + std::to_string(shape[2]) + "x" + std::to_string(shape[3]) +
                                 "; export it with your frames' --size.");
    ov::Tensor tensor(ov::element::u8, shape);
    uint8_t* out = tensor.data<uint8_t>();
    for (size_t c = 0; c < 3; ++c)
        for (size_t i = c; i < image.pixels.size(); i += 3) *out++ = image.pixels[i];
    return tensor;
}

void write_flo(const std::string& path, const std::vector<float>& flow, int width, int height) {
    std::ofstream file(path, std::ios::binary);
    file.write("PIEH", 4);
    file.write(reinterpret_cast<const char*>(&width), 4).write(reinterpret_cast<const char*>(&height), 4);
    file.write(reinterpret_cast<const char*>(flow.data()), std::streamsize(flow.size() * sizeof(float)));
    if (!file) throw std::runtime_error("Cannot write " + path + ".");
}

// Direction as hue, speed as how far from white.
void write_picture(const std::string& path, const std::vector<float>& flow, int width, int height) {
    float fastest = 1e-6f;
    for (size_t i = 0; i < flow.size(); i += 2) fastest = std::max(fastest, std::hypot(flow[i], flow[i + 1]));
    std::ofstream file(path, std::ios::binary);
    file << "P6\n" << width << " " << height << "\n255\n";
    for (size_t i = 0; i < flow.size(); i += 2) {
        const float angle = std::atan2(flow[i + 1], flow[i]), speed = std::hypot(flow[i], flow[i + 1]) / fastest;
        for (int c = 0; c < 3; ++c) {
            const float hue = 0.5f + 0.5f * std::cos(angle - 2.0944f * float(c));
            file.put(char(uint8_t(255 * (1 - speed * (1 - hue)))));
        }
    }
    if (!file) throw std::runtime_error("Cannot write " + path + ".");
}

int run(int count, char** arguments) {
    if (count != 4 && count != 5) {
        std::cerr << "usage: flow MODEL.onnx FRAME1 FRAME2 OUT | flow MODEL.onnx CAMERA OUT\n";
        return 2;
    }
    const std::vector<Image> frames =
        count == 5 ? std::vector<Image>{read_image(arguments[2]), read_image(arguments[3])}
                   : two_camera_frames(std::stoi(arguments[2]));
    const int width = frames[0].width, height = frames[0].height;
    if (frames[1].width != width || frames[1].height != height)
        throw std::runtime_error("Both frames must have one size.");

    ov::Core core;
    ov::CompiledModel model = core.compile_model(arguments[1], "CPU", ov::hint::inference_precision(ov::element::f32));
    const ov::Shape shape = model.input("image1").get_shape();
    ov::InferRequest request = model.create_infer_request();
    request.set_tensor("image1", as_tensor(frames[0], shape));
    request.set_tensor("image2", as_tensor(frames[1], shape));
    request.infer();  // the first call prepares memory
    const auto begin = std::chrono::steady_clock::now();
    request.infer();
    const std::chrono::duration<double, std::milli> time = std::chrono::steady_clock::now() - begin;

    const float* planes = request.get_tensor("flow").data<float>();
    std::vector<float> flow;
    for (int y = 0; y < height; ++y)
        for (int x = 0; x < width; ++x)
            for (size_t c = 0; c < 2; ++c) flow.push_back(planes[(c * height + y) * width + x]);
    const std::string out = arguments[count - 1];
    write_flo(out + ".flo", flow, width, height);
    write_picture(out + ".ppm", flow, width, height);
    std::cout << time.count() << " ms a pair of " << width << "x" << height << "; wrote " << out << ".flo and " << out
              << ".ppm\n";
    return 0;
}

int main(int count, char** arguments) {
    try {
        return run(count, arguments);
    } catch (const std::exception& error) {
        std::cerr << "flow: " << error.what() << "\n";
        return 1;
    }
}
