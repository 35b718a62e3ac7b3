/** `althing restore`, which with `--start` leads a member all the way back into its federation. */

import { AlthingError } from "#crypto/error.ts";
import type { RecoveryView } from "../../api/data/recovery.ts";
import { type Restored, restore } from "../../backup/restore.ts";
import { readPassphrase } from "../../keystore/passphrase.ts";
import { listIncompleteReports } from "../../recovery/reportGaps.ts";
import type { RpcClient } from "../../rpc/client.ts";
import type { Output } from "../common/output.ts";
import { askingOnTerminal, isAttended } from "../common/prompt.ts";
import type { Session } from "../common/session.ts";
import { fields, printable, timeText } from "../common/text.ts";
import { Awaited, waitFor } from "../common/waiting.ts";
import { backgroundText, startInBackground } from "./background.ts";
import { beforeUnfreezingText, catchUpText, missedText, NEW_BACKUP, unfreezeCommands } from "./missedText.ts";

export interface RestoreOptions {
	readonly passphraseFile?: string;
	readonly start?: true;
	/** In seconds. */
	readonly wait?: number;
}

/** @throws AlthingError `usage.invalid`, `federation.refused`, `cli.wait_timeout`, or as `restore` and the node's start */
export async function restoreNode(session: Session, backup: string, options: RestoreOptions): Promise<void> {
	const { dataDirectory, out } = session;
	const { passphraseFile: file, start, wait } = options;
	if (wait !== undefined && !start) throw new AlthingError("usage.invalid", "--wait requires --start.");
	if (start && !session.isLocal)
		throw new AlthingError(
			"usage.invalid",
			"--start selects the node by --data-dir, not by a socket or URL.",
		);

	const passphrase = await readPassphrase({ file });
	const restored = await restore({ backup, dataDirectory, passphrase });
	if (!start) return out.result(restored, () => `${restoredText(restored)}\n\n${stepsText(restored, false)}`);

	if (!out.json) await out.write(`${restoredText(restored)}\n\n`);
	const status = await startInBackground(dataDirectory, { passphrase, file }).catch((cause: unknown) => {
		if (!(cause instanceof AlthingError)) throw cause;
		const message = `${cause.message} The backup is restored. Fix this problem, then run \`althing start\`.`;
		throw new AlthingError(cause.code, message, {}, { cause });
	});
	out.note(backgroundText(status));
	if (restored.federation === undefined) return out.result(restored, () => stepsText(restored, true));

	const client = await session.client();
	const missed = await untilCollected(client, out, wait ?? Infinity);
	if (isAttended(out) && missed.frozen.length > 0) await confirm(client, out, missed);
	else out.result({ ...restored, missed }, () => catchUpText(missed, out));
}

async function untilCollected(client: RpcClient, out: Output, timeoutSeconds: number): Promise<RecoveryView> {
	const { request } = await client.call("budget.missed", {});
	if (request !== undefined)
		out.alwaysNote(
			[
				"",
				"Send each other member this command, over a channel that they trust:",
				`  althing federation approve ${request.id}`,
				"If you stop waiting with Ctrl-C, the node continues. `althing budget missed` shows its progress.",
			].join("\n"),
		);

	return waitFor(out, timeoutSeconds, async () => {
		const view = await client.call("budget.missed", {});
		const { stage, request } = view;
		if (request?.state === "refused")
			throw new AlthingError("federation.refused", `${request.detail}. ${request.remedy}`);
		return stage === "collected" || stage === "none" ? view : new Awaited(awaitedIn(view));
	});
}

function awaitedIn({ request, members, jobs }: RecoveryView): string {
	if (request !== undefined)
		return request.state === "delivered" ? "the members' approval" : `a member to answer (${request.detail})`;

	const silent = members.filter(({ reported }) => !reported);
	if (silent.length > 0)
		return `${silent.map(({ organization }) => organization).join(", ")} to report the jobs after the backup`;
	const problem = jobs.find((job) => job.problem !== undefined)?.problem;
	return `the missed jobs to be charged${problem === undefined ? "" : ` (${problem})`}`;
}

async function confirm(client: RpcClient, out: Output, missed: RecoveryView): Promise<void> {
	await out.write(`\n${missedText(missed, out)}\n\n${beforeUnfreezingText(missed)}\n\n`);
	const force = listIncompleteReports(missed).length > 0;
	const answer = await askingOnTerminal((ask) => ask("Unfreeze the budgets now? [y/N] "), "skip");
	if (!/^y(es)?$/i.test(answer.trim()))
		return out.write(
			`The budgets stay frozen until you run: ${unfreezeCommands(missed.frozen, force)}\n${NEW_BACKUP}\n`,
		);

	for (const account of missed.frozen) await client.call("budget.unfreeze", { account, force });
	await out.write(`The budgets are unfrozen, and this node takes part in jobs again.\n${NEW_BACKUP}\n`);
}

function restoredText({ dataDirectory, takenAt, peer, formerPeer, frozen, losses }: Restored): string {
	return [
		fields([
			["data directory", dataDirectory],
			["backup time", timeText(takenAt)],
			["peer id", peer],
			["former peer id", formerPeer],
			[
				"frozen budgets",
				frozen.length === 0 ? "there are no budgets" : `${frozen.join(", ")}, and all of their descendants`,
			],
		]),
		"",
		"Datasets, models, budgets, the audit log and the results of finished jobs were restored. The following are different after a restore:",
		fields(losses.map(({ subject, advice }) => [`  ${subject}`, advice])),
		"",
		"This node starts with the backup's passphrase. If you changed the passphrase after the backup, run althing passphrase change again.",
	].join("\n");
}

function stepsText({ federation, frozen }: Restored, isStarted: boolean): string {
	const isMember = federation !== undefined;
	// A node without budgets gets a frozen one when it starts.
	const accounts = frozen.length === 0 ? ["organization"] : frozen;
	const steps = [
		...(isStarted ? [] : ["Start the node."]),
		...(isMember
			? [
					`Run althing budget missed. It prints the command that the other members of ${printable(federation)} run to readmit the node.\n     It then shows the jobs that those members report, and the node charges these jobs to its budgets.`,
				]
			: []),
		"Redo every data delivery, erasure, dataset removal, budget freeze, limit reduction and change to node.yaml that you made after the backup.",
		"Lower the budget limits by the amount that your own jobs, training runs and queries have spent since the backup (althing budget set).",
		`Run ${unfreezeCommands(accounts)}. Until then, no job reads your records.`,
	];
	return [
		"This node does not know what happened after the backup. Next:",
		...steps.map((step, i) => `  ${i + 1}. ${step}`),
	].join("\n");
}
