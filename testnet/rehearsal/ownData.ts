/** `testnet --data FILE`: runs a job on the user's own records. */

import { AlthingError } from "../../crypto/error.ts";
import type { JobDetail } from "../../node/api/jobs/jobs.ts";
import { writeOutput } from "../../node/cli/common/outputFiles.ts";
import { printable } from "../../node/cli/common/text.ts";
import { readSchemaFile } from "../../node/cli/data/schemaFile.ts";
import { planText } from "../../node/cli/jobs/planText.ts";
import { formatOf } from "../../node/cli/jobs/reportFile.ts";
import { schemaFrom } from "../../node/data/declarations.ts";
import { recognizeIgnoredPerson, withPerson } from "../../node/data/describing/personChoice.ts";
import { registeredSchemaOf } from "../../src/data/derivation/effectiveSchema.ts";
import { columnsOf } from "../../src/data/features/featureColumns.ts";
import type { DatasetSchema } from "../../src/data/schema.ts";
import type { Specification } from "../../src/jobs/specification.ts";
import { MIN_UNITS } from "../../src/learning/performance/paired/gains.ts";
import { problemsOf, runJob, sayAnswers, sayEnd } from "../answers.ts";
import type { Daemon } from "../daemon.ts";
import type { OwnDataOptions, TestnetOptions } from "../options.ts";
import type { Reporter } from "../reporter.ts";
import { compare, comparisonText } from "./comparison.ts";
import { unusable } from "./inferredSchema.ts";
import { defaultPlan, readOwnJob } from "./ownJob.ts";
import type { Rehearsal } from "./rehearsal.ts";
import { readSites, type Site, withTestSet } from "./sites.ts";
import { rowCount, type Table } from "./table.ts";

const INFERRED =
	"REHEARSAL ONLY: the schema was inferred from the records without noise. It reveals their ranges and categories, and so do the results. A real federation refuses it.";

/** @throws AlthingError `usage.*`, `data.*`, `job.*` before anything is started */
export async function ownDataRehearsal(
	own: OwnDataOptions,
	options: TestnetOptions,
	reporter: Reporter,
): Promise<Rehearsal> {
	const told = new Set<string>();
	const notify = (notice: string) => {
		if (!told.has(notice)) reporter.say("notice", printable(notice), { notice }, "notable");
		told.add(notice);
	};
	const format = formatOf(own.out);
	const job = own.job === undefined ? undefined : await readOwnJob(own.job, options);
	const {
		set = own.name,
		description,
		label,
	} = (job?.data ?? {}) as Partial<Specification["data"]> & { label?: string };
	const written = own.schema === undefined ? undefined : (await readSchemaFile(own.schema)).written;
	const person = own.person ?? recognizeIgnoredPerson(written);
	const given = written === undefined ? description : schemaFrom(withPerson(written, person));
	if (
		given !== undefined &&
		(own.label ??
			(written === undefined && own.person ? own.person : undefined) ??
			own.clusters ??
			own.key ??
			own.categoriesFile ??
			own.ignore[0]) !== undefined
	)
		throw unusable(
			"--label, --person, --cluster, --key, --categories-file and --ignore apply only to an inferred schema. Omit them, because a schema is given.",
		);

	const all = await readSites(
		{ ...own, ...(written?.person === false && { person: false }) },
		given && registeredSchemaOf(given),
		notify,
	);
	const [{ schema }] = all as [Site];
	const trains = own.runsJob && (job === undefined || job.technique === "federated_learning");
	if (trains && schema.label.kind === "none" && label === undefined)
		throw unusable(
			"Name the column to predict with --label, or use --job to pass a job that needs no label.",
		);
	if (given === undefined) {
		for (const one of new Set(all.map((site) => site.schema)))
			reporter.say("schema.inferred", printable(schemaText(one)), { schema: one });
		notify(INFERRED);
	}

	const { sites, test } = trains ? withTestSet(all) : { sites: all, test: undefined };
	if (test !== undefined) notify(`${rowCount(test)} records are set aside as a test set. No node gets them.`);
	return {
		set,
		sites,
		run: async (daemons, _, signal) => {
			if (!own.runsJob) return true;
			const plan = job === undefined ? await defaultPlan(daemons[0]!.client, set, options) : undefined;
			if (plan !== undefined)
				reporter.say("notice", planText(plan), { notice: planText(plan), planHash: plan.hash }, "faint");
			const spec = job ?? plan!.job;
			const ends = await runJob(daemons, spec, reporter, signal);
			const problems = problemsOf(daemons, ends);
			if (test === undefined || problems.length > 0) sayAnswers(daemons, ends, reporter);
			else await sayComparison(daemons[0]!, ends[0]!, sites, test, reporter, signal);

			if (own.out !== undefined && problems.length === 0) {
				const { base64, warning } = await daemons[0]!.client.call("job.report", { job: ends[0]!.id, format });
				await writeOutput(own.out, base64);
				if (warning !== undefined) notify(warning);
				reporter.say("report", printable(`Wrote ${own.out}.`), { file: own.out });
			}
			return sayEnd(problems, reporter);
		},
	};
}

async function sayComparison(
	{ client }: Daemon,
	job: JobDetail,
	sites: readonly Site[],
	test: Table,
	reporter: Reporter,
	signal: AbortSignal,
): Promise<void> {
	const skip = (reason: string) =>
		reporter.say("comparison.skipped", `There is no comparison. ${reason}`, { reason }, "notable");
	reporter.text("Training on each site alone, and on the pooled records");
	try {
		const comparison = await compare(client, job, sites, test, signal);
		if (comparison === undefined) skip(`It needs ${MIN_UNITS} test records, with different labels.`);
		else reporter.say("comparison", `\n${comparisonText(comparison)}\n`, { ...comparison });
	} catch (error) {
		if (!(error instanceof AlthingError && error.code.startsWith("model."))) throw error;
		skip(error.message);
	}
}

function schemaText({ label, features }: DatasetSchema): string {
	const kinds = [...Map.groupBy(columnsOf(features), ({ kind }) => kind)].map(
		([kind, columns]) => `${columns.map(({ name }) => name).join(", ")} (${kind})`,
	);
	const predicted =
		label.kind === "none"
			? ""
			: `Label: ${label.column} (${label.kind === "class" ? `${label.classes.length} classes` : "number"}). `;
	return `${predicted}Columns: ${kinds.join("; ")}.`;
}
