import { testCells } from "./cellTests.ts";
import { STUDY_CELLS } from "./rows/studies.ts";

testCells(STUDY_CELLS);
