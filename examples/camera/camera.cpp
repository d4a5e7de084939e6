// The flow of a camera or a video beside its frames: in a window, which any key closes, or written to a film.

#include <mdflow.h>

#include <cstdio>
#include <memory>
#include <opencv2/highgui.hpp>
#include <opencv2/imgproc.hpp>
#include <opencv2/videoio.hpp>
#include <stdexcept>
#include <string>
#include <utility>

// No pixel is copied.
mdflow_image image_of(const cv::Mat &frame)
{
    if (frame.type() != CV_8UC3 && frame.type() != CV_8UC1) throw std::runtime_error("Expected BGR or grey of 8 bits.");
    return {frame.data, frame.cols, frame.rows, frame.step, frame.channels() == 3 ? MDFLOW_BGR : MDFLOW_GRAY};
}

// The hue is the direction; white stands still, and a fiftieth of the width has full colour.
cv::Mat picture_of(const cv::Mat &frame, const cv::Mat &flow)
{
    cv::Mat xy[2], speed, angle, colour, left = frame, both;
    cv::split(flow, xy);
    cv::cartToPolar(xy[0], xy[1], speed, angle, true);
    const cv::Mat hsv[] = {angle, cv::min(speed * 50 / flow.cols, 1), cv::Mat(flow.size(), CV_32F, 255)};
    cv::merge(hsv, 3, colour);
    cv::cvtColor(colour, colour, cv::COLOR_HSV2BGR);
    colour.convertTo(colour, CV_8U);
    if (frame.channels() == 1) cv::cvtColor(frame, left, cv::COLOR_GRAY2BGR);
    cv::hconcat(left, colour, both);
    return both;
}

void run(const std::string &source, const std::string &out)
{
    mdflow_options options = {};
    options.preset = "fast";  // or options.file = "mine.mdflow"
    mdflow_context *context;
    mdflow_error error;
    if (mdflow_create(&options, &context, &error)) throw std::runtime_error(error.text);
    const std::unique_ptr<mdflow_context, decltype(&mdflow_destroy)> owner(context, mdflow_destroy);

    const bool number = source.size() == 1 && source[0] >= '0' && source[0] <= '9';
    cv::VideoCapture capture = number ? cv::VideoCapture(source[0] - '0') : cv::VideoCapture(source);
    cv::VideoWriter film;
    cv::Mat before, frame;
    if (!capture.read(before))
        throw std::runtime_error("No frame from '" + source + "'; give a camera's number or a video.");
    const double rate = capture.get(cv::CAP_PROP_FPS);
    const int codec = cv::VideoWriter::fourcc('m', 'p', '4', 'v');
    if (!out.empty() && !film.open(out, codec, rate > 0 ? rate : 30, {2 * before.cols, before.rows}))
        throw std::runtime_error("Cannot write '" + out + "'; give an .mp4 or .avi in a folder that exists.");

    cv::Mat flow(before.size(), CV_32FC2);
    const mdflow_outputs outputs = {flow.ptr<float>()};
    for (int pair = 0; capture.read(frame); pair++, std::swap(before, frame)) {
        const mdflow_image one = image_of(before), two = image_of(frame);
        if (mdflow_compute(context, &one, &two, nullptr, &outputs, &error)) throw std::runtime_error(error.text);
        const cv::Scalar mean = cv::mean(flow);
        std::printf("pair %d: mean motion %.3f %.3f px\n", pair, mean[0], mean[1]);
        if (film.isOpened()) {
            film.write(picture_of(before, flow));
        } else {
            cv::imshow("mdflow", picture_of(before, flow));
            if (cv::waitKey(1) >= 0) break;
        }
    }
}

int main(int count, char **arguments)
try {
    if (count > 3) throw std::runtime_error("Usage: camera [NUMBER | VIDEO] [OUT.mp4]");
    run(count > 1 ? arguments[1] : "0", count > 2 ? arguments[2] : "");
} catch (const std::exception &error) {
    std::fprintf(stderr, "%s\n", error.what());
    return 1;
}
