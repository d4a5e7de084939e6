# The manual's results. After a change, run: python -m benchmarks.results
headline:
  commit: ba7e0aa1
  machine: AMD EPYC, 2 cores; torch 2.16.0+cu132, 1 threads
  figures:
    room:
      speed: fast
      test: room_test
      frame: [384, 512]
      epe: {DIS: 0.7719, balanced: 0.4083, fast: 0.4008, trained: 0.409}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.44, 1.327, 1.69]
        fast: [0.672, 0.601, 0.9]
        trained: [0.679, 0.626, 0.863]
      dis_ms: 24.3
    drive:
      speed: fast
      test: drive_test
      frame: [360, 640]
      epe: {DIS: 6.5767, balanced: 2.5098, fast: 3.7185, trained: 3.2001}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.405, 1.25, 1.6]
        fast: [0.638, 0.564, 0.811]
        trained: [0.637, 0.554, 0.741]
      dis_ms: 29.8
cameras:
  commit: ba7e0aa1
  machine: AMD EPYC, 2 cores; torch 2.16.0+cu132, 1 threads
  figures:
    bridge balanced:
      speed: balanced
      test: test
      frame: [720, 1280]
      epe: {DIS: 13.8358, balanced: 4.6032, fast: 3.0431, trained: 4.2104}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.488, 1.24, 1.629]
        fast: [0.614, 0.519, 0.809]
        trained: [1.425, 1.212, 1.873]
      dis_ms: 115.3
    night-road balanced:
      speed: balanced
      test: test
      frame: [720, 1280]
      epe: {DIS: 13.6401, balanced: 2.9813, fast: 4.8971, trained: 2.9813}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.61, 1.498, 1.677]
        fast: [0.698, 0.618, 0.758]
        trained: [1.599, 1.487, 1.638]
      dis_ms: 103.9
    reflections balanced:
      speed: balanced
      test: test
      frame: [360, 640]
      epe: {DIS: 14.5827, balanced: 8.9195, fast: 14.607, trained: 2.6526}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.453, 1.416, 1.686]
        fast: [0.677, 0.641, 0.794]
        trained: [1.366, 1.271, 1.398]
      dis_ms: 28.3
    two-lane balanced:
      speed: balanced
      test: test
      frame: [360, 640]
      epe: {DIS: 16.7769, balanced: 1.9895, fast: 3.8562, trained: 2.0875}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.437, 1.419, 1.468]
        fast: [0.68, 0.655, 0.701]
        trained: [1.429, 1.393, 1.488]
      dis_ms: 28.4
    viaduct balanced:
      speed: balanced
      test: test
      frame: [360, 540]
      epe: {DIS: 21.8541, balanced: 2.5747, fast: 7.1165, trained: 2.2926}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.484, 1.304, 1.51]
        fast: [0.71, 0.611, 0.819]
        trained: [1.454, 1.187, 1.565]
      dis_ms: 26.5
    wet balanced:
      speed: balanced
      test: test
      frame: [360, 640]
      epe: {DIS: 6.4456, balanced: 1.2032, fast: 2.7061, trained: 2.2625}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.461, 1.427, 1.517]
        fast: [0.676, 0.659, 0.714]
        trained: [1.383, 1.288, 1.439]
      dis_ms: 28.7
    highway balanced:
      speed: balanced
      test: test
      frame: [540, 960]
      epe: {DIS: 16.0568, balanced: 1.9191, fast: 2.1091, trained: 1.7787}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.397, 1.38, 1.611]
        fast: [0.626, 0.455, 0.859]
        trained: [1.418, 1.03, 1.886]
      dis_ms: 66.3
    kitti balanced:
      speed: balanced
      test: test
      frame: [370, 1226]
      epe: {DIS: 16.0771, balanced: 3.3143, fast: 4.7391, trained: 3.3143}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.462, 1.396, 1.616]
        fast: [0.627, 0.598, 0.764]
        trained: [1.426, 1.354, 1.523]
      dis_ms: 58.1
    kitti_2015 balanced:
      speed: balanced
      test: test_2015
      frame: [375, 1242]
      epe: {DIS: 8.26, balanced: 2.6027, fast: 3.3465, trained: 2.6027}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.309, 1.29, 1.369]
        fast: [0.598, 0.578, 0.617]
        trained: [1.302, 1.277, 1.347]
      dis_ms: 60.9
    tum balanced:
      speed: balanced
      test: test
      frame: [480, 640]
      epe: {DIS: 0.764, balanced: 0.4054, fast: 0.3532, trained: 0.4185}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.373, 1.287, 1.411]
        fast: [0.651, 0.615, 0.667]
        trained: [1.36, 1.285, 1.423]
      dis_ms: 36.8
    snow balanced:
      speed: balanced
      test: test
      frame: [416, 560]
      epe: {DIS: 1.0692, balanced: 0.5991, fast: 0.5213, trained: 0.5991}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.444, 1.279, 1.585]
        fast: [0.707, 0.625, 0.729]
        trained: [1.446, 1.301, 1.494]
      dis_ms: 29.3
    icl balanced:
      speed: balanced
      test: test
      frame: [480, 640]
      epe: {DIS: 1.2117, balanced: 0.3503, fast: 0.2735, trained: 0.2678}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.464, 1.456, 1.512]
        fast: [0.688, 0.667, 0.696]
        trained: [1.477, 1.455, 1.508]
      dis_ms: 37.5
    tartanair balanced:
      speed: balanced
      test: test
      frame: [480, 640]
      epe: {DIS: 9.6501, balanced: 4.9368, fast: 4.0414, trained: 3.3591}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.444, 1.419, 1.686]
        fast: [0.676, 0.656, 0.836]
        trained: [1.472, 1.407, 1.762]
      dis_ms: 38.4
    sintel_clean balanced:
      speed: balanced
      test: test_clean
      frame: [436, 1024]
      epe: {DIS: 8.3427, balanced: 3.6157, fast: 3.6222, trained: 3.6157}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.498, 1.431, 1.513]
        fast: [0.65, 0.639, 0.672]
        trained: [1.445, 1.4, 1.476]
      dis_ms: 53.6
    sintel_final balanced:
      speed: balanced
      test: test_final
      frame: [436, 1024]
      epe: {DIS: 22.4971, balanced: 19.1111, fast: 18.1862, trained: 19.1111}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.444, 1.138, 1.543]
        fast: [0.633, 0.493, 0.685]
        trained: [1.447, 1.135, 1.583]
      dis_ms: 65.7
    heavy_rain balanced:
      speed: balanced
      test: test
      frame: [384, 512]
      epe: {DIS: 2.3333, balanced: 1.1223, fast: 0.8683, trained: 0.9952}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.468, 1.394, 1.615]
        fast: [0.673, 0.647, 0.754]
        trained: [1.44, 1.205, 1.474]
      dis_ms: 33.8
    fixed balanced:
      speed: balanced
      test: test
      frame: [448, 640]
      epe: {DIS: 0.6731, balanced: 0.3038, fast: 0.2979, trained: 0.3038}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.433, 1.343, 1.686]
        fast: [0.637, 0.611, 0.843]
        trained: [1.403, 1.334, 1.535]
      dis_ms: 37.2
    fixed_night balanced:
      speed: balanced
      test: test
      frame: [448, 640]
      epe: {DIS: 1.2261, balanced: 1.3314, fast: 1.3537, trained: 1.3314}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.42, 1.359, 1.528]
        fast: [0.663, 0.624, 0.677]
        trained: [1.433, 1.35, 1.478]
      dis_ms: 35.1
demo:
  commit: d882f70d
  machine: AMD EPYC, 2 cores; torch 2.16.0+cu132, 2 threads
  figures: {zero flow: 7.923, after pretrain: 0.837, after distill: 0.403, DIS: 0.772}
stages:
  commit: bc1c70c5
  machine: AMD EPYC, 2 cores; torch 2.13.0+cpu, 2 threads
  figures:
    stage1:
      epe: {Sintel: 18.1, KITTI: 6.26}
      ratio: [1.0, 1.0, 1.0]
      hours: 0.18
    doubled:
      epe: {Sintel: 17.51, KITTI: 6.38}
      ratio: [0.99, 0.94, 1.03]
      hours: 0.42
    stage2:
      epe: {Sintel: 17.26, KITTI: 4.62}
      ratio: [0.86, 0.8, 0.93]
      hours: 2.07
    stage3:
      epe: {Sintel: 17.22, KITTI: 3.92}
      ratio: [0.78, 0.7, 0.86]
      hours: 0.26
    own_labels:
      epe: {Sintel: 16.79, KITTI: 4.55}
      ratio: [0.82, 0.71, 0.96]
      ratio_of_stage3: [0.94, 0.82, 1.08]
      hours: 0.3
    unsupervised:
      epe: {Sintel: 18.23, KITTI: 6.09}
      ratio: [0.98, 0.61, 1.6]
      ratio_of_stage3: [0.79, 0.48, 1.3]
      hours: 0.17
    paper:
      epe: {Sintel: 18.99, KITTI: 4.53}
      ratio: [0.83, 0.77, 0.91]
      ratio_of_stage3: [0.93, 0.88, 0.99]
      hours: 0.08
    DIS:
      epe: {Sintel: 17.78, KITTI: 8.68}
      ratio: [1.06, 0.94, 1.19]
