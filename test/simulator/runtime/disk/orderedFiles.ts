/**
 * Performs a test's own file operations synchronously. Concurrent ones would end in any order, and so would the calls
 * that follow them, and the nodes would then draw other random numbers.
 */
import fs from "node:fs";
import promised from "node:fs/promises";
import { currentProcess } from "../system/process.ts";

// biome-ignore format: a plain list
const OPERATIONS = [
	"appendFile", "cp", "mkdir", "mkdtemp", "readFile", "readdir", "rename", "rm", "stat", "symlink", "truncate", "writeFile",
] as const;

export function orderOutsideFiles(): void {
	for (const name of OPERATIONS) {
		const simulated = promised[name];
		const performNow = async (...given: unknown[]) => Reflect.apply(fs[`${name}Sync`], fs, given);
		const perform = (...given: unknown[]) =>
			Reflect.apply(currentProcess() ? simulated : performNow, promised, given);
		Object.assign(promised, { [name]: perform });
	}
}
