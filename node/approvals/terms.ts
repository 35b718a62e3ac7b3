/** Compares a job with the terms of a standing approval. Only public facts are used, never the records. */

import { shareText, totalOf } from "../../src/audit/approvalBook.ts";
import type { FactsOf } from "../../src/audit/entry.ts";
import type { Share } from "../../src/audit/entryTypes/approvals.ts";
import { unlistedClusters } from "../../src/data/features/clusterColumns.ts";
import { keyColumnsOf } from "../../src/data/features/keyColumns.ts";
import { caseless } from "../../src/data/features/text.ts";
import type { RegisteredDataset } from "../data/registered.ts";
import { namesText } from "../inbox/facts.ts";
import { featureNamesOf } from "../jobs/admission/readColumns.ts";
import type { Claim } from "../jobs/admission/standing.ts";

export type Terms = FactsOf<"approval.granted">;
export type Columns = Terms["columns"];
type Dataset = Pick<RegisteredDataset, "description" | "path">;

/** Whether a job's description is an approval's purpose, or begins with it and a colon. Case and spacing are ignored. */
export function claims(description: string | undefined, purpose: string): boolean {
	const plain = (text: string) => `${caseless(text).replace(/\s+/g, " ")}:`.replaceAll(" :", ":");
	return plain(description ?? "").startsWith(plain(purpose));
}

/**
 * Returns the columns that an approval can name. There are none if the schema has no names, or if a trainer reads the
 * records. The person column only groups rows, so it is listed only if it is also a key.
 */
export function namedColumnsOf(dataset: Dataset): string[] {
	const { label, key } = dataset.description;
	const features = featureNamesOf(dataset);
	if (features === undefined) return [];
	const labels = label.kind === "none" ? [] : [label.column];
	return [
		...new Set([...keyColumnsOf({ key }), ...labels, ...features, ...unlistedClusters(dataset.description)]),
	];
}

/**
 * Returns each way in which a job on an approval's dataset is outside its terms.
 * @param columns those that the job reads
 * @param used by the approval's other jobs
 */
export function missesOf(terms: Terms, claim: Claim, columns: Columns, used: Share): string[] {
	const { spec, submitter, share } = claim;
	const isNamed =
		claim.federationId === terms.federationId && terms.members.some(({ peer }) => peer === submitter);
	const after = totalOf([used, share]);
	const left = leftOf(terms.limits, used);

	return [
		!claims(spec.description, terms.purpose) && "its description does not state that purpose",
		!(isNamed && claim.isFromMember) && "its submitter is not one of the approved members",
		!terms.techniques.includes(spec.technique) && `the technique ${spec.technique} is not approved`,
		columnMiss(terms.columns, columns),
		after.epsilon > terms.limits.epsilon &&
			`it needs ${shareText({ ...share, exactAnalyses: 0 })}, and the approval has ${left.epsilon} left`,
		after.delta > terms.limits.delta &&
			`it needs delta ${share.delta}, and the approval has ${left.delta} left`,
		after.exactAnalyses > terms.limits.exactAnalyses &&
			`it needs ${shareText({ ...share, epsilon: 0 })}, and the approval has ${left.exactAnalyses} left`,
	].filter((miss) => typeof miss === "string");
}

function columnMiss(approved: Columns, needed: Columns): string | undefined {
	if (approved === "all") return undefined;
	if (needed === "all") return "it can read every column";

	const others = needed.filter((column) => !approved.includes(column));
	return others.length === 0 ? undefined : `it also reads ${namesText(others)}`;
}

export function leftOf(limits: Share, used: Share): Share {
	const rest = (key: keyof Share) => Math.max(0, Number((limits[key] - used[key]).toPrecision(6)));
	return {
		epsilon: rest("epsilon"),
		delta: rest("delta"),
		exactAnalyses: Math.max(0, limits.exactAnalyses - used.exactAnalyses),
	};
}
