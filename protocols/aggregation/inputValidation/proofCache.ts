/** Caches the results of norm proof verification, so that a node's roles verify each proof only once. */
import { toHex } from "#crypto/encoding/cbor.ts";
import type { AggregationTaskResult } from "../tasks/tasks.ts";
import type { ValidationStatement } from "../wire/messages.ts";
import { statementHash } from "../wire/statements.ts";

export class ProofCache {
	readonly #hold = new Map<string, boolean>();

	/** Returns whether a statement's proof is valid, or undefined if it has not been checked. */
	hold(statement: ValidationStatement): boolean | undefined {
		return statement.proof?.length === 0 ? false : this.#hold.get(toHex(statementHash(statement)));
	}

	unchecked(statements: readonly ValidationStatement[]): ValidationStatement[] {
		return statements.filter((statement) => this.hold(statement) === undefined);
	}

	/** Records a worker's results for these statements. */
	take(statements: readonly ValidationStatement[], result: AggregationTaskResult): void {
		if (result.kind !== "normsVerified") return;
		for (const [i, statement] of statements.entries())
			this.#hold.set(toHex(statementHash(statement)), result.hold[i] as boolean);
	}
}
