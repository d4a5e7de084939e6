"""Files of weights as NumPy reads them, for programs that run without PyTorch."""
