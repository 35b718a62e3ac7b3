/**
 * Works around a fault in V8's Maglev compiler. When a function deoptimizes repeatedly within an object literal, the
 * objects from that literal can share their numbers, so that one result overwrites another. Any code can be hit.
 *
 * bin/start.mjs loads this module before all others, so it imports none of them.
 */
import { setFlagsFromString } from "node:v8";

/** The first version that is known to be right, in each release line that has one. */
const FIRST_FIXED: Readonly<Record<number, readonly [minor: number, patch: number]>> = {
	24: [23, 0],
	26: [15, 1],
};
const FIRST_FIXED_LINE = 27;

/** Whether a version of Node.js, such as `24.21.0`, may have the fault. */
export function hasCompilerFault(version: string = process.versions.node): boolean {
	const [major = 0, minor = 0, patch = 0] = version.split(".").map(Number);
	const fixed = FIRST_FIXED[major];
	if (fixed === undefined) return major < FIRST_FIXED_LINE;
	return minor < fixed[0] || (minor === fixed[0] && patch < fixed[1]);
}

/** Switches the faulty optimization off, if this runtime has it. V8's flags hold in every thread of the process. */
export function avoidCompilerFault(): void {
	if (hasCompilerFault()) setFlagsFromString("--no-maglev-escape-analysis");
}
