/** `althing train --again`: adds a dataset's new records, and repeats an earlier training with its choices. */

import { resolve } from "node:path";
import { datasetSchemaShape } from "#src/data/schema.ts";
import type { JsonObject } from "../../api/common.ts";
import type { FitChoices } from "../../api/jobs/fileFit.ts";
import type { TrainChoices, TrainingProgress } from "../../api/jobs/trainings.ts";
import { misuse } from "../../api/misuse.ts";
import type { RpcClient } from "../../rpc/client.ts";
import { nothingSpent, withCost } from "../../training/spending.ts";
import type { Session } from "../common/session.ts";
import { printable } from "../common/text.ts";
import { type FormatFlags, statedByFlags } from "../data/formatOptions.ts";
import { readMappingFile } from "../data/mappingFile.ts";
import { borrowNodeRights, type ReadWithRights } from "../data/nodePaths.ts";
import { offerMapping } from "../data/offeringMapping.ts";
import { READING } from "../data/passProgress.ts";
import { type WaitForFlag, waitForKey } from "../jobs/waitForOption.ts";
import { withNode } from "./commandNode.ts";
import { describeDelivery } from "./joint/namingFile.ts";
import { findFreeFolder, requireOutputFolder } from "./outputFolder.ts";
import type { Follower } from "./result/following.ts";
import { reportText } from "./result/reportText.ts";
import { reportModel } from "./result/trainedModel.ts";
import { followInterruptibly } from "./train.ts";
import { warnIfUnapproved } from "./unapproved.ts";

interface AgainFlags extends FormatFlags, WaitForFlag {
	/** Undefined unless the flag was given. */
	readonly output: string | undefined;
	readonly force: boolean;
	readonly mapping?: string | undefined;
	readonly acceptMapping?: boolean | undefined;
	readonly answer?: readonly string[] | undefined;
	readonly sheet?: string | undefined;
	readonly stream?: boolean | undefined;
	readonly prompt?: boolean | undefined;
	readonly passphraseFile?: string | undefined;
}

/** @throws AlthingError `train.*`, `data.*`, `usage.*` and the node's refusals. Each reports the budget spent so far. */
export async function trainAgain(
	session: Session,
	name: string,
	file: string | undefined,
	flags: AgainFlags,
): Promise<void> {
	const { out } = session;
	const trained = await withNode(session, flags, async (client) => {
		const { choices, grownFile } = await client.call("train.choices", { name }, READING);
		const { format = "onnx", federation, delta, epsilon } = choices;
		const options = {
			format,
			federation,
			delta,
			force: flags.force,
			output: flags.output ?? (flags.force ? "model" : findFreeFolder("model")),
		};
		const follower = { client, out, spent: nothingSpent() };
		try {
			await requireOutputFolder(options);
			await warnIfUnapproved(follower, choices);
			const withRights = file === undefined ? borrowNodeRights(session) : undefined;
			const progress = await startAgain(
				follower,
				name,
				choices,
				{ file: file ?? grownFile, withRights },
				flags,
			);
			Object.assign(follower.spent, progress.spent);
			const { delivery } = progress.delivered ?? {};
			if (delivery !== undefined) out.note(describeDelivery(choices.data, delivery));
			if (federation)
				out.note(
					`Each of the other members approves the job and adds its new records with: althing job approve ${choices.name} [--file FILE]`,
				);
			// A node that trains alone may be a temporary one, which ends with this command.
			const started = await followInterruptibly(follower, progress, options, federation === true);
			return await reportModel(follower, started, options);
		} catch (error) {
			throw withCost(error, follower.spent, epsilon);
		}
	});
	out.result(trained, () => reportText(trained));
}

async function startAgain(
	{ client, out }: Follower,
	again: string,
	{ data }: TrainChoices["choices"],
	{ file, withRights }: { file: string | undefined; withRights: ReadWithRights | undefined },
	flags: AgainFlags,
): Promise<TrainingProgress> {
	const { sheet, stream, accept } = flags;
	const waiting = waitForKey(flags);
	const stated = await statedByFlags(flags);
	if (file === undefined) {
		if (
			(flags.mapping ?? flags.answer ?? sheet ?? stream ?? accept) !== undefined ||
			Object.keys(stated).length > 0
		)
			throw misuse("With --again, options that describe a file can be used only if you also pass the file.");
		const progress = await client.call("train.start", { again, ...waiting }, READING);
		for (const warning of progress.delivered?.warnings ?? []) out.note(`warning: ${printable(warning)}`);
		return progress;
	}

	const given = { path: resolve(file), ...stated, sheet };
	const mapping = await readMapping(client, data, flags.mapping, {
		...given,
		stated,
		withRights,
		warn: out.note,
	});
	const start = async (choices: FitChoices) => {
		const request = {
			again,
			file: { ...given, stream, accept, mapping: mapping && JSON.stringify(mapping) },
			...waiting,
			...choices,
		};
		const progress = await client.call("train.start", request, READING);
		return { progress, warnings: progress.delivered!.warnings };
	};
	const offer = { node: client, out, request: { again, ...given, mapping }, name: data, flags };
	return (await offerMapping(offer, start)).progress;
}

async function readMapping(
	client: RpcClient,
	name: string,
	path: string | undefined,
	table: Parameters<typeof readMappingFile>[2],
): Promise<JsonObject | undefined> {
	if (path === undefined) return undefined;
	const { records } = await client.call("data.show", { name });
	return (await readMappingFile(path, datasetSchemaShape.parse(records), table)) as JsonObject | undefined;
}
