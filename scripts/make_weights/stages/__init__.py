"""What the learned stages behind the default's network see and learn; train_stages.py trains them."""
