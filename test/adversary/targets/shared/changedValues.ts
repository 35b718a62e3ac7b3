/** Lets a cheater vote for the content that the sweep changed, so that voters judge the content and not just its hash. */
import { equalBytes } from "#crypto/encoding/cbor.ts";
import type { DecisionMessage } from "#protocols/decision/index.ts";

/** Replaces each value of `before` in the message's statements by the one at the same index of `after`. */
export function withChangedValues(
	message: DecisionMessage,
	before: readonly Uint8Array[],
	after: readonly Uint8Array[],
): DecisionMessage {
	const statements = message.statements.map((signed) => {
		const { statement } = signed;
		if (statement.kind === "skip") return signed;
		const value = after[before.findIndex((one) => equalBytes(one, statement.value))] ?? statement.value;
		return { ...signed, statement: { ...statement, value } };
	});
	return { ...message, statements };
}
