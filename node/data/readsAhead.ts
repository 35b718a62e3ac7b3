/** Passes that start before anyone asks for their result, so that they run beside other work. */
import { isDeepStrictEqual } from "node:util";

interface Pass<Request, Result> {
	readonly request: Request;
	readonly state: readonly unknown[];
	readonly result: Promise<Result | undefined>;
}

export class ReadsAhead<Request, Result> {
	readonly #passes = new Set<Pass<Request, Result>>();
	readonly #listState: () => readonly unknown[];

	/** @param listState returns the immutable objects on which a result depends, besides its request */
	constructor(listState: () => readonly unknown[]) {
		this.#listState = listState;
	}

	/** @param signal discards the pass */
	start(request: Request, read: () => Promise<Result>, signal: AbortSignal): void {
		if (signal.aborted) return;
		const pass = { request, state: this.#listState(), result: read().catch(() => undefined) };
		this.#passes.add(pass);
		signal.addEventListener("abort", () => this.#passes.delete(pass), { once: true });
	}

	/** Returns a pass's result once. Returns undefined if there is none, if it has failed, or if the state has changed. */
	async take(request: Request): Promise<Result | undefined> {
		const pass = [...this.#passes].findLast((one) => isDeepStrictEqual(one.request, request));
		if (pass === undefined) return undefined;
		this.#passes.delete(pass);

		const result = await pass.result;
		const state = this.#listState();
		const isCurrent = state.length === pass.state.length && state.every((one, i) => one === pass.state[i]);
		return isCurrent ? result : undefined;
	}
}
