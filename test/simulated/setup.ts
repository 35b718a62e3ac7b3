/** Runs before each test file of this folder. */
import { afterAll } from "vitest";
import { discardMachines } from "../simulator/runtime/machines.ts";

afterAll(discardMachines);
