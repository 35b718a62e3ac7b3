/** Helpers for comparing a released version's data with what the current daemons make of it. */
import { expect } from "vitest";
import { until } from "../../testnet/deadline.ts";

/** What is the same on every machine and at every moment: only the ends of absolute paths were kept. */
export function lasting(answer: unknown): object {
	return JSON.parse(JSON.stringify(answer), (key, value) => {
		if (key === "path") return expect.stringMatching(new RegExp(`/${value}$`));
		// A job that runs says so, and after a while alone that it waits for the others.
		return key === "state" && value === "running" ? expect.stringMatching(/^(running|waiting)$/) : value;
	});
}

export async function waitFor(what: string, test: () => Promise<boolean>, why?: () => string): Promise<void> {
	const limits = { what, timeoutMs: 300_000, signal: new AbortController().signal };
	await until(async () => (await test()) || undefined, limits, why);
}
