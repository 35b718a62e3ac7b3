import { onTestFinished } from "vitest";
import { SENTENCES } from "#src/techniques/study/findings/shared.ts";

export const REWORDED = "This sentence was reworded.";

/** Replaces every sentence of the current table, until the test ends. */
export function rewordCurrentTable(): void {
	const original = { ...SENTENCES };
	onTestFinished(() => void Object.assign(SENTENCES, original));
	Object.assign(SENTENCES, Object.fromEntries(Object.keys(original).map((key) => [key, () => REWORDED])));
}
