/** The error type that the dashboard displays. */
import type { ProblemDocument } from "./types.ts";

/** An error from the node, with the code, message and facts of its problem document. */
export class RpcError extends Error {
	readonly code: string;
	/** The HTTP status, or 0 if the node did not respond. */
	readonly status: number;
	readonly facts: Readonly<Record<string, unknown>>;

	constructor(problem: Pick<ProblemDocument, "code" | "status" | "detail" | "facts">) {
		super(problem.detail);
		this.code = problem.code;
		this.status = problem.status;
		this.facts = problem.facts;
	}

	/** Whether the same call may succeed a little later. */
	get isTransient(): boolean {
		return [0, 429, 502, 503, 504].includes(this.status);
	}

	/** Converts any thrown value to an RpcError. */
	static from(thrown: unknown): RpcError {
		if (thrown instanceof RpcError) return thrown;
		const detail = thrown instanceof Error ? thrown.message : String(thrown);
		return new RpcError({ code: "dashboard.failed", status: 0, detail, facts: {} });
	}
}
