/** Names this organization's file for a job that asks for one: `althing job file`, and `job approve --file`. */
import { resolve } from "node:path";
import { AlthingError } from "#crypto/error.ts";
import type { JsonObject } from "#node/api/common.ts";
import { deliveriesText } from "#node/api/data/deliveriesText.ts";
import { isEnd } from "#node/api/jobs/jobEnds.ts";
import type { NamedFileResult } from "#node/api/jobs/jointTraining.ts";
import { describeLateRemedy, explainClosedJob } from "#node/training/member/closedJob.ts";
import { registeredSchemaOf } from "#src/data/derivation/effectiveSchema.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import type { Session } from "../../common/session.ts";
import { statedByFlags } from "../../data/formatOptions.ts";
import { readMappingFile } from "../../data/mappingFile.ts";
import { offerMapping } from "../../data/offeringMapping.ts";
import { READING } from "../../data/passProgress.ts";
import { completeGrounds, givenGrounds } from "../../data/statement/completion.ts";
import type { FileFlags } from "./fileFlags.ts";

/**
 * Shows how the file differs from the job's schema, offers a mapping, and registers the file.
 * @param isApproving whether the job is approved next. It must then be open, so that a dataset is not changed in vain
 */
export async function nameFile(
	{ client, out }: Session,
	job: string,
	file: string,
	flags: FileFlags,
	isApproving = false,
): Promise<NamedFileResult> {
	const node = await client();
	const { sheet, stream, review, accept } = flags;
	const person = flags.person === false ? false : undefined;
	const statement = givenGrounds(flags);
	const { id, spec, dataset = "job", state, decision } = await node.call("job.show", { job });
	if (isApproving && (decision !== "pending" || isEnd(state)))
		throw new AlthingError("job.decided", explainClosedJob({ id, state, decision }));

	const schema = datasetSchemaShape.safeParse((spec.data as JsonObject).description).data;
	const stated = await statedByFlags(flags);
	const table = { path: file, sheet, stated, warn: (warning: string) => out.note(`warning: ${warning}`) };
	const mapping =
		flags.mapping && schema && (await readMappingFile(flags.mapping, registeredSchemaOf(schema), table));
	const request = {
		job,
		path: resolve(file),
		...stated,
		sheet,
		mapping: (mapping || undefined) as JsonObject | undefined,
	};
	const lateRemedy = isEnd(state)
		? "If the file was read incorrectly, repeat this command with the options that correct it."
		: describeLateRemedy(id.slice(0, 12));
	const offer = { node, out, request, name: dataset, flags, toleratesDoubts: true, lateRemedy };
	const named = await offerMapping(offer, (choices) =>
		node.call("job.file", { ...request, ...choices, stream, statement, review, person, accept }, READING),
	);

	if (named.delivery !== undefined) out.note(describeDelivery(named.dataset, named.delivery));
	const isNew = (spec.followedBy ?? spec.takesFile) !== undefined && !isEnd(state);
	if (isNew) await completeGrounds(node, out, named.dataset, flags);
	return named;
}

export function describeDelivery(
	dataset: string,
	delivery: NonNullable<NamedFileResult["delivery"]>,
): string {
	const { change, rows, newAccount, sharesEarlierBudget = !newAccount } = delivery;
	const which = `${deliveriesText(delivery)} of dataset ${dataset}`;
	if (change !== "added")
		return `The file's ${rows} records replace ${which}, and use the remaining privacy budget of the earlier records.`;
	const added = `Added ${rows} records as ${which}.`;
	if (sharesEarlierBudget) return `${added} They share the remaining privacy budget of the earlier records.`;
	if (newAccount) return `${added} They have a privacy budget of their own.`;
	return `${added} They have a privacy budget of their own, and what was spent on them in another dataset still counts against it.`;
}
