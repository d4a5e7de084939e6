"""What completes the pseudo-labels of a camera that travels over the ground.

- road_network.py sees the ground, ego_motion.py fits its plane, and speed.py measures how fast it passes.
- travel.py surveys a video's clips with those, and ground.py and frame_before.py replace labels.
- other_speed.py warps the ground of a training sample to a higher or a lower speed.
"""
