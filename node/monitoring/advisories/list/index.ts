/** All advisories. They are the source of docs/reference/advisories.md, and of what `althing doctor` looks for. */
import { ATTACKS } from "./attacks.ts";
import { LEAKS } from "./leaks.ts";
import { WRONG_RESULTS } from "./wrongResults.ts";

export const ADVISORIES = [
	...WRONG_RESULTS.map((advisory) => ({ ...advisory, kind: "wrong" as const })),
	...LEAKS.map((advisory) => ({ ...advisory, kind: "leak" as const })),
	...ATTACKS.map((advisory) => ({ ...advisory, kind: "attack" as const })),
].sort((a, b) => (a.id < b.id ? -1 : 1));
