import numpy


def zeros():
    return numpy.zeros((1, 2))
