/** The vocabulary of promela/round.pml. Its numbers and actions are read from that text. */
import { readFileSync } from "node:fs";
import { join } from "node:path";

export const PROMELA = join(import.meta.dirname, "../promela");
const TEXT = readFileSync(join(PROMELA, "round.pml"), "utf8");

const namesMatching = (pattern: RegExp) => [
	...new Set([...TEXT.matchAll(pattern)].map(([, name = ""]) => name)),
];

export const ACTIONS = namesMatching(/^#define can_(\w+)/gm);
export const WEAKENED_RULES = namesMatching(/weak\(([A-Z_]+)\)/g);

/** Returns the value of a `#define`, or 0 without a name. */
export function constant(name: string | undefined): number {
	if (name === undefined) return 0;
	const value = TEXT.match(new RegExp(`^#define ${name} (\\d+)`, "m"))?.[1];
	if (value === undefined) throw new Error(`round.pml does not define ${name}.`);
	return Number(value);
}

export const KINDS = { vote: constant("VOTE"), final: constant("FINAL"), skip: constant("SKIP") };
export const FAST = constant("FAST");
export const NO_SUM = constant("NO_SUM");
export const full = (iteration: number) => iteration + 1;

/** Missing arguments are 0. */
export type Step = readonly [action: string, ...values: number[]];

export interface Settings {
	readonly members: number;
	/** The charter's f. */
	readonly tolerated: number;
	readonly corrupt: number;
	/** The members of the fast session. */
	readonly sessionSize: number;
	/** For each value, the session whose sum it names. */
	readonly sessions: readonly number[];
	readonly sharesCharge?: boolean | undefined;
	readonly weakened?: string | undefined;
}

/** One round, with one honest member as the watched one. */
export interface Trace {
	readonly name: string;
	readonly settings: Settings;
	readonly steps: readonly Step[];
}

/** Returns the input of `readSettings`. */
export function formatSettings(settings: Settings): string {
	const { members, tolerated, corrupt, sessionSize, sharesCharge = false, weakened, sessions } = settings;
	const sizes = [members, tolerated, corrupt, sessionSize];
	return [...sizes, Number(sharesCharge), constant(weakened), sessions.length, ...sessions].join(" ");
}

export function formatStep([action, first = 0, second = 0, third = 0]: Step): string {
	return `${action} ${first} ${second} ${third}`;
}
