label_free:
  commit: c61bece
  machine: Intel Xeon at 2 GHz, 2 cores
  figures:
    sample: {DIS: 0.77, trained: 0.49}
    TUM: {DIS: 0.76, trained: 0.47}
    ICL-NUIM: {DIS: 1.21, trained: 0.35}
    TartanAir: {DIS: 9.65, trained: 5.08}
    KITTI-2015: {DIS: 8.26, trained: 4.78}
    KITTI 2012: {DIS: 4.48, trained: 4.53}
    Sintel: {DIS: 17.78, trained: 18.89}
parts:
  commit: c61bece
  machine: Intel Xeon at 2 GHz, 1 core
  figures:
    stage1:
      epe: [3.05]
      ratio: [1.2, 1.13, 1.27]
      ratio_on_kitti: [1.33, 1.18, 1.51]
    distillation:
      epe: [2.54, 2.51, 2.58]
      ratio: [1]
      ratio_on_kitti: [1]
    pretraining:
      epe: [2.54, 2.52, 2.58]
      ratio: [1.0, 0.94, 1.06]
      ratio_on_kitti: [1.0, 0.86, 1.17]
    no_mask:
      epe: [2.54, 2.48, 2.59]
      ratio: [1.0, 0.97, 1.03]
      ratio_on_kitti: [1.05, 0.97, 1.13]
    no_augmentation:
      epe: [2.62, 2.56, 2.71]
      ratio: [1.03, 0.93, 1.15]
      ratio_on_kitti: [1.1, 1.03, 1.18]
    no_unsupervised:
      epe: [2.53, 2.51, 2.55]
      ratio: [1.0, 0.95, 1.04]
      ratio_on_kitti: [0.97, 0.9, 1.05]
    raft_labels:
      epe: [2.44, 2.43, 2.45]
      ratio: [0.96, 0.92, 1.01]
      ratio_on_kitti: [0.85, 0.74, 0.97]
stages:
  commit: c61bece
  machine: Intel Xeon at 2 GHz, 1 core
  figures:
    stage1:
      minutes: 8
      runs:
      - seed: 0
        epe: {300: 8.06, 600: 7.01, 900: 6.34}
    student:
      minutes: 54
      runs:
      - seed: 0
        epe: {300: 9.21, 600: 7.71, 900: 6.9, 1200: 6.14, 1500: 5.97, 1800: 5.8, 2100: 5.58, 2400: 5.75}
    student_labels:
      minutes: 15
      runs:
      - seed: 1
        epe: {300: 5.98, 600: 5.51, 900: 5.2, 1200: 4.78, 1500: 4.72, 1800: 4.61}
    distillation:
      minutes: 16
      runs:
      - seed: 1
        epe: {300: 6.05, 600: 5.72, 900: 5.58, 1200: 5.27, 1500: 5.1, 1800: 5.0}
      - seed: 2
        epe: {1800: 5.16}
      - seed: 3
        epe: {1800: 5.02}
