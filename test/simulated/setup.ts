/** Runs before each test file of this folder. */
import { flushCompileCache } from "node:module";
import { afterAll } from "vitest";
import { discardMachines } from "../simulator/runtime/machines.ts";
import { intercept } from "../simulator/runtime/system/process.ts";

// Vitest has replaced the simulator's `process.exit` by one that throws.
intercept(process, "exit", (simulated, code = 0) => simulated.end(code));

afterAll(discardMachines);
// Vitest kills its workers, which would otherwise write this cache when they exit.
afterAll(() => flushCompileCache());
