import { vi } from "vitest";

/** Repeats a check until it passes, for states that no event announces. */
export function eventually<T>(check: () => Promise<T>): Promise<T> {
	return vi.waitFor(check, { timeout: 90_000, interval: 200 });
}
