/** Which statements' proofs hold, as a worker found out: known to all roles of this node, and found out once. */
import { toHex } from "../../../crypto/encoding/cbor.ts";
import type { AggregationTaskResult } from "../tasks/tasks.ts";
import type { ValidationStatement } from "../wire/messages.ts";
import { statementHash } from "../wire/statements.ts";

export class ProofCache {
	readonly #hold = new Map<string, boolean>();

	/** Undefined as long as nobody has looked; false without a proof. */
	hold(statement: ValidationStatement): boolean | undefined {
		return statement.proof?.length === 0 ? false : this.#hold.get(toHex(statementHash(statement)));
	}

	unchecked(statements: readonly ValidationStatement[]): ValidationStatement[] {
		return statements.filter((statement) => this.hold(statement) === undefined);
	}

	/** @param statements that the work was about */
	take(statements: readonly ValidationStatement[], result: AggregationTaskResult): void {
		if (result.kind !== "normsVerified") return;
		for (const [i, statement] of statements.entries())
			this.#hold.set(toHex(statementHash(statement)), result.hold[i] as boolean);
	}
}
