/** `althing federation abandon`. */
import { AlthingError, hasCode } from "#crypto/error.ts";
import { type Abandoned, abandonFederation } from "../../backup/abandon.ts";
import { becomeOwnerOf } from "../../lifecycle/directoryOwner.ts";
import { confirmOnTerminal } from "../common/prompt.ts";
import type { Session } from "../common/session.ts";
import { printable, shortId } from "../common/text.ts";
import { readNodePassphrase } from "../operations/storedPassphrase.ts";

export interface AbandonFlags {
	readonly passphraseFile?: string;
	readonly yes?: boolean;
}

const MAX_NAMES = 5;

/** @throws AlthingError `usage.invalid`, `usage.cancelled`, and those of {@link abandonFederation} */
export async function abandon({ dataDirectory, out }: Session, flags: AbandonFlags): Promise<void> {
	if (!flags.yes && (out.json || !process.stdin.isTTY || !process.stdout.isTTY))
		throw new AlthingError(
			"usage.invalid",
			"Abandoning a federation cannot be undone. To confirm it, pass --yes.",
		);

	const { passphrase } = await readNodePassphrase(dataDirectory, flags.passphraseFile);
	becomeOwnerOf(dataDirectory);

	const confirm = async (outcome: Abandoned) => {
		if (!flags.yes) await confirmOnTerminal(out, questionText(outcome));
	};
	const abandoned = await abandonFederation({ dataDirectory, passphrase, confirm }).catch(
		(error: unknown) => {
			if (!hasCode(error, "lifecycle.already_running")) throw error;
			throw new AlthingError(
				"lifecycle.already_running",
				"The node is running. Stop it, then repeat this command.",
			);
		},
	);
	out.result(abandoned, abandonedText);
}

function questionText({ federation, members, unfinished }: Abandoned): string {
	const rest = members.length > MAX_NAMES ? ` and ${members.length - MAX_NAMES} more` : "";
	const others =
		members.length === 0 ? "" : ` with ${printable(members.slice(0, MAX_NAMES).join(", "))}${rest}`;
	const jobs = unfinished.length === 0 ? "" : `, and its unfinished jobs (${unfinished.length}) will fail`;
	return `Abandon "${federation}"${others} permanently? This node's key share will be erased${jobs}.`;
}

function abandonedText({ federation, unfinished }: Abandoned): string {
	return [
		`This node has abandoned "${federation}". It keeps its datasets, ledger, audit log, models and jobs.`,
		...(unfinished.length === 0
			? []
			: [`These jobs were unfinished and have now failed: ${unfinished.map(shortId).join(", ")}.`]),
		"Published schemas and standing approvals do not carry over to another federation. Schedules do.",
		"Next, start the node, and run `althing federation create` or `althing federation join`.",
	].join("\n");
}
