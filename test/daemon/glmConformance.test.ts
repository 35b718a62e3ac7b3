/** The conformance cells that need R. */
import { spawnSync } from "node:child_process";
import { describe } from "vitest";
import { testCells } from "../conformance/cellTests.ts";
import { GLM_CELLS } from "../conformance/rows/glm.ts";

const HAS_R = spawnSync("Rscript", ["-e", "stopifnot(requireNamespace('openssl'))"]).status === 0;

describe.skipIf(!HAS_R)("conformance", { timeout: 90_000 }, () => testCells(GLM_CELLS));
