/** Completes the record of processing of a dataset that was just added: by questions on a terminal, else by a hint. */

import { AlthingError } from "#crypto/error.ts";
import type { RpcClient } from "#node/rpc/client.ts";
import { type Statement, statementSchema } from "#src/audit/declarations/statement.ts";
import { STATEMENT_KEYS, STATEMENT_NOUNS } from "#src/compliance/registers/wording.ts";
import { series } from "#src/compliance/sentences.ts";
import { formatCommand } from "../../common/commandLine.ts";
import type { Output } from "../../common/output.ts";
import { type Ask, askingOnTerminal, isAttended } from "../../common/prompt.ts";
import { spellFlag } from "../formatOptions.ts";
import { GROUNDS, type Grounds, statementIn } from "./flags.ts";
import { askGrounds, missingGrounds } from "./questions.ts";

function nounsOf(keys: readonly (keyof Statement)[]): string {
	return series(keys.map((key) => STATEMENT_NOUNS[key]));
}

/** Returns the arguments that state these grounds. */
export function groundsArguments(grounds: Grounds): string[] {
	return Object.entries(grounds).flatMap(([key, value]) => [
		spellFlag(key),
		Array.isArray(value) ? value.join(",") || "none" : `${value}`,
	]);
}

/**
 * Validates the flags before any record is read or any budget is spent.
 * @throws AlthingError `usage.invalid`
 */
export function givenGrounds(flags: Grounds): Statement | undefined {
	const given = statementIn(flags, GROUNDS);
	const [issue] = statementSchema.safeParse(given ?? {}).error?.issues ?? [];
	if (issue !== undefined)
		throw new AlthingError(
			"usage.invalid",
			`${spellFlag(String(issue.path[0]))} is not valid. ${issue.message}.`,
		);
	if (given?.specialCondition !== undefined && given.specialCategories?.length === 0)
		throw new AlthingError(
			"usage.invalid",
			"--special-condition cannot be used with --special-categories none.",
		);
	return given;
}

/** @param flags the grounds that are already logged, and false as `prompt` for `--no-prompt` */
export function completeGrounds(
	node: RpcClient,
	out: Output,
	dataset: string,
	flags: Grounds & { readonly prompt?: boolean | undefined },
): Promise<void> {
	return flags.prompt !== false && isAttended(out)
		? askingOnTerminal((ask) => completeBy(ask, node, out, dataset, flags), "skip")
		: completeBy(undefined, node, out, dataset, flags);
}

/** @param ask undefined if nobody can answer */
export async function completeBy(
	ask: Ask | undefined,
	node: Pick<RpcClient, "call">,
	out: Pick<Output, "note">,
	dataset: string,
	given: Grounds,
): Promise<void> {
	let stated = await node.call("processing.show", { dataset });
	const kept = STATEMENT_KEYS.filter((key) => key in stated && (given as Statement)[key] === undefined);
	if (kept.length > 0)
		out.note(
			`warning: The dataset keeps the ${nounsOf(kept)} stated for an earlier dataset of this name. Check the record: ${formatCommand(["compliance", "processing", dataset])}`,
		);
	const statement = ask && statementIn(await askGrounds(ask, stated), GROUNDS);
	if (statement !== undefined) stated = await node.call("processing.state", { dataset, statement });
	const missing = missingGrounds(stated);
	if (missing.length === 0) return;
	const flags = missing.map((key) => `${spellFlag(key)} ...`).join(" ");
	out.note(
		`hint: For compliance reports, state the dataset's ${nounsOf(missing)} before it is used: ${formatCommand(["compliance", "processing", dataset])} ${flags}`,
	);
}
