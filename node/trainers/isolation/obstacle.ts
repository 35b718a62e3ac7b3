/** What keeps a node from isolating code. */
import { AlthingError } from "#crypto/error.ts";

export interface Advice {
	/** Other members read it as the reason of a refusal, so it has no path and no tool's output. */
	readonly what: string;
	readonly remedy: string;
}

/** What only the node's log and its admins may see. */
export interface Evidence {
	readonly path?: string;
	/** What a tool has printed. */
	readonly output?: string;
}

export class Obstacle extends AlthingError {
	readonly #advice: Advice;
	readonly #evidence: Evidence;

	constructor(advice: Advice, evidence: Evidence = {}) {
		super(
			"trainer.no_isolation",
			`this node cannot isolate the job's code: ${advice.what}. Its operator can run \`althing doctor\` to see how to fix this`,
		);
		this.#advice = advice;
		this.#evidence = evidence;
	}

	/** Private fields, so that nothing which serializes the error passes them on. */
	explain(): Advice & Evidence {
		return { ...this.#advice, ...this.#evidence };
	}
}
