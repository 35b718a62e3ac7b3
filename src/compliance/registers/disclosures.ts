/**
 * The HIPAA accounting of disclosures (45 CFR 164.528), by job, since a node does not track individuals. It
 * lists everything sent to another organization, however it was protected. A privacy officer decides whether
 * it was protected health information.
 */

import { HIPAA_PERMISSIONS } from "../../audit/declarations/legalGrounds.ts";
import type { Statement } from "../../audit/declarations/statement.ts";
import type { EntryRange } from "../assessment.ts";
import { cited, type History } from "./history.ts";
import { type JobRecord, nameOf } from "./jobs.ts";
import { statementAtUse } from "./processing.ts";

export interface Disclosure
	extends Pick<
		JobRecord,
		| "job"
		| "name"
		| "dataset"
		| "firstAt"
		| "lastAt"
		| "releases"
		| "recipients"
		| "safeguards"
		| "disclosure"
		| "missingAfter"
		| "caveat"
		| "missed"
		| "entries"
	> {
	/** The statement in force at the time, with gaps filled from later statements. */
	readonly statement: Statement;
	readonly isPurposeStatedLater: boolean;
	/** The paragraph that exempts the disclosure from an individual's accounting. */
	readonly exemption: string | null;
}

/** A model file that a caller exported. The node cannot see where it went afterward. */
export interface ModelExport {
	readonly job: string;
	readonly name: string;
	readonly at: string;
	readonly by: string | null;
	readonly file: string;
	readonly sha256: string;
	readonly entries: readonly EntryRange[];
}

/**
 * A job that had started when a backup was taken is listed even if it had read nothing yet, and a missed one even if
 * its recipients are unknown.
 */
export function disclosures(history: History, jobs: readonly JobRecord[]): Disclosure[] {
	return jobs
		.filter(({ usedRecords, caveat, recipients, missed }) =>
			recipients.length > 0 ? usedRecords || caveat !== undefined : usedRecords && missed !== undefined,
		)
		.map((record) => {
			const { job, name, dataset, firstAt, lastAt, releases, recipients, safeguards, entries } = record;
			const atUse = statementAtUse(history, record);
			const statement = { ...history.datasets.get(dataset ?? "")?.statements.at(-1)?.facts, ...atUse };
			// A later declaration cannot remove a disclosure from the accounting.
			const permission = atUse.hipaaPermission && HIPAA_PERMISSIONS[atUse.hipaaPermission];
			return {
				job,
				name,
				dataset,
				firstAt,
				lastAt,
				releases,
				recipients,
				safeguards,
				disclosure: record.disclosure,
				statement,
				isPurposeStatedLater: atUse.purpose !== statement.purpose,
				exemption: permission?.exemption ?? null,
				missingAfter: record.missingAfter,
				caveat: record.caveat,
				...(record.missed && { missed: record.missed }),
				entries,
			};
		});
}

export function modelExports(history: History): ModelExport[] {
	return [...history.jobs.values()]
		.filter((job) => history.covers(job))
		.flatMap((job) =>
			job.exports
				.filter((entry) => !history.isBeforePeriod(entry))
				.map((entry) => {
					const { file, sha256 } = entry.facts;
					return {
						job: job.id,
						name: nameOf(job),
						at: entry.time,
						by: entry.actor ?? null,
						file,
						sha256,
						entries: cited([entry]),
					};
				}),
		);
}
