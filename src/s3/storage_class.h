#pragma once

#include "model/storage_class.h"
