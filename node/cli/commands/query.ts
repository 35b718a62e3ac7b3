/** `althing query`: runs differentially private queries on one dataset or across the federation. */

import { Argument, type Command } from "commander";
import { AlthingError } from "#crypto/error.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import type { PersonBounds } from "#src/jobs/keys/privacyUnit.ts";
import { warningsIn } from "#src/jobs/results/answerWarnings.ts";
import {
	bucketNamesOf,
	hasHashedCategory,
	withBucketNames,
	withBucketsNote,
} from "#src/jobs/results/bucketNames.ts";
import type { ResultView } from "#src/jobs/results/presentation.ts";
import { unitText } from "#src/privacy/budget/unitText.ts";
import { roundedExact, roundedSpread } from "#src/statistics/presentation/digits.ts";
import type { QueryAnswer } from "#src/techniques/queries/answer.ts";
import type { LocalAnswer } from "../../api/data/queries.ts";
import type { RpcClient } from "../../rpc/client.ts";
import {
	type CohortOptions,
	cohortKeysOf,
	DERIVE_OPTION,
	WHERE_OPTION,
} from "../../training/derivationArguments.ts";
import {
	parseInteger,
	parsePositive,
	purposeOption,
	repeated,
	sitesPerPersonOption,
} from "../common/arguments.ts";
import { exitCodes } from "../common/exitCodes.ts";
import type { Bind, Outcome, Session } from "../common/session.ts";
import { printable, table } from "../common/text.ts";
import { LONGEST_PASS_MS, withPassProgress } from "../data/passProgress.ts";
import { fetchJobSchema, registeredSchema, requireOwnSchema } from "../data/registeredSchema.ts";
import { answeredJob } from "../jobs/answeredJob.ts";
import {
	type BoundOptions,
	classColumnsOf,
	type QueryOptions,
	querySpecOf,
	unitKeysOf,
} from "../jobs/queryArguments.ts";
import { jobResultText, resultText, warningBlocks } from "../jobs/resultText.ts";
import { type WaitForFlag, waitForKey, waitForOption } from "../jobs/waitForOption.ts";

const KINDS = [
	"count",
	"sum",
	"mean",
	"variance",
	"histogram",
	"quantiles",
	"topK",
	"contingencyTable",
	"persons",
	"rowsPerPerson",
];

const NOTES = `
Every query requires --data and --epsilon. Some kinds require more:
  sum, mean, variance, quantiles   --column and --bounds
  histogram                        --by
  topK                             --by (categories) and --top
  contingencyTable                 --by, twice

If the schema has a person column, privacy is per person, and by default a person counts as one row.`;

interface AskOptions extends QueryOptions, WaitForFlag {
	readonly data: string;
	readonly by?: readonly string[];
	readonly derive?: readonly string[];
	readonly federation?: boolean;
	readonly purpose?: string;
	readonly timeout?: number;
}

export function registerQuery(program: Command, bind: Bind): void {
	const query = program
		.command("query")
		.description("run differentially private queries, charged to the privacy budget");

	bind<AskOptions>(
		query
			.command("ask", { isDefault: true })
			.description("run one query; the word `ask` can be omitted")
			.addArgument(new Argument("<kind>", "kind of query").choices(KINDS))
			.requiredOption("--data <set>", "dataset to query")
			.option("--federation", "query all participating organizations with secure aggregation")
			.addOption(purposeOption())
			.addOption(waitForOption())
			.option("--column <name>", "column for sum, mean, variance or quantiles")
			.option("--bounds <least,largest>", "public bounds to which values are clamped")
			.option(
				"--by <dimension>",
				"group by a categorical column, by listed values (column=value,value,...) or by bins (column:edge,edge,...); repeatable",
				repeated,
			)
			.option(...WHERE_OPTION, repeated)
			.option(...DERIVE_OPTION, repeated)
			.option("--fractions <list>", "quantiles to compute (default: 0.25,0.5,0.75; for rowsPerPerson, 0.5)")
			.option("--top <k>", "number of categories that topK returns", parseInteger)
			.option(
				"--levels <levels>",
				"precision of quantiles; the range is divided into 4^levels bins (default: 5)",
				parseInteger,
			)
			.option(
				"--maximum-records <count>",
				"public upper bound on records per organization (default: the largest public size that a participant declares)",
				parseInteger,
			)
			.option(
				"--rows-per-person <count>",
				"use at most this many matching rows of each person (default: 1)",
				parseInteger,
			)
			.option(
				"--cells-per-person <count>",
				"count each person in at most this many cells of a table",
				parseInteger,
			)
			.option(
				"--rows-per-cell <count>",
				"count at most this many of a person's rows in one cell",
				parseInteger,
			)
			.addOption(sitesPerPersonOption())
			.requiredOption("--epsilon <epsilon>", "epsilon to spend on the answer", parsePositive)
			.option("--delta <delta>", "delta to spend, e.g. 1e-6; required with --federation", parsePositive)
			.option(
				"--timeout <seconds>",
				"how long to wait for the federation (exit code 7 on timeout)",
				parsePositive,
			)
			.addHelpText("after", NOTES),
		(session, [kind = ""], options) => ask(session, kind, options),
	);

	bind<BoundOptions & CohortOptions & { data: string }>(
		query
			.command("release <file>")
			.description("answer the queries in a file, using the exponential mechanism")
			.requiredOption("--data <set>", "dataset to query")
			.option(
				"--where <condition>",
				"SQL condition that selects the rows; if repeated, all must hold",
				repeated,
			)
			.option(...DERIVE_OPTION, repeated)
			.option(
				"--rows-per-person <count>",
				"use at most this many matching rows of each person (default: from the query file, or 1)",
				parseInteger,
			),
		async ({ client, out }, [file = ""], { data, where, derive, ...bounds }) => {
			const { readReleaseFile } = await import("../jobs/jobFile.ts");
			const stated = await readReleaseFile(file);
			const hasPerson = (await registeredSchema(await client(), data))?.person !== undefined;
			const { unit, ...flags } = unitKeysOf(bounds, hasPerson);
			// A unit that the file states is never replaced.
			const release = unit
				? { ...stated, privacy: { unit, ...(stated.privacy as object), ...flags } }
				: stated;
			const answer = await (await client()).call("query.release", {
				dataset: data,
				release,
				...cohortKeysOf({ where, derive }),
			});
			out.result(answer, ({ answers, person, charged }) =>
				[
					...warningBlocks(warningsIn(answer), out),
					table(
						["QUERY", "ANSWER", "WITHIN (95 %)"],
						answers.map(({ kind, answer: chosen, error95 }) => [
							kind,
							typeof chosen === "number" ? roundedExact(chosen) : chosen,
							String(roundedSpread(error95)),
						]),
						"No answers.",
						out.colors.bold,
					),
					chargedText(data, charged, person),
				].join("\n\n"),
			);
		},
	);
}

async function ask(session: Session, kind: string, options: AskOptions): Promise<Outcome> {
	if (options.waitFor !== undefined && !options.federation)
		throw new AlthingError("usage.invalid", "--wait-for needs --federation.");

	const { out } = session;
	const client = await session.client();
	const schema = options.federation
		? await fetchJobSchema(client, { name: options.data, ...waitForKey(options) })
		: await requireOwnSchema(client, options.data, "To query theirs, add --federation.");
	const { queryCohortOf, withCategories } = await import("../jobs/columnArguments.ts");
	const { conditions, keys } = queryCohortOf(options, schema);
	const query = querySpecOf(
		kind,
		{ ...options, where: conditions, by: options.by?.map((text) => withCategories(text, schema, keys)) },
		classColumnsOf(schema),
		schema.person !== undefined,
	);
	if (options.federation !== true) {
		if (options.purpose !== undefined)
			throw new AlthingError(
				"usage.invalid",
				"--purpose needs --federation, because nobody approves a local query.",
			);
		const named = await bucketNamer(client, options.data, schema);
		const asked = client.call(
			"query.ask",
			{ dataset: options.data, query, ...keys },
			{ timeoutMs: LONGEST_PASS_MS },
		);
		const answer = await withPassProgress(client, out, {}, asked);
		// It loads the schemas, which the command line starts without.
		const { queryResult } = await import("#src/techniques/queries/presentation.ts");
		out.result(answer, ({ answer: found, charged }) =>
			[
				resultText(named(queryResult(found as unknown as QueryAnswer)), out),
				chargedText(options.data, charged, (found as unknown as QueryAnswer).person),
			].join("\n\n"),
		);
		return exitCodes.ok;
	}
	const spec = {
		name: `query-${kind.toLowerCase()}`,
		...(options.purpose !== undefined && { description: options.purpose }),
		technique: "query",
		...waitForKey(options),
		data: { set: options.data, ...keys },
		query,
	};
	const { id, notes = [] } = await client.call("job.submit", { spec });
	for (const note of notes) out.note(printable(note));
	const detail = await answeredJob(session, id, options.timeout);
	if (detail === undefined) return exitCodes.interrupted;
	const survivors = detail.history.at(-1)?.survivors.length ?? 0;
	out.result({ job: id, survivors, answer: detail.answer }, () => jobResultText(detail, out));
	return exitCodes.ok;
}

/** Returns the function that explains a result's buckets, with the names that the caller's role may see. */
async function bucketNamer(client: RpcClient, name: string, schema: DatasetSchema) {
	const { bucketLabels = [] } = hasHashedCategory(schema) ? await client.call("data.show", { name }) : {};
	return (view: ResultView) =>
		withBucketNames(withBucketsNote(view, schema), bucketNamesOf(bucketLabels, schema));
}

function chargedText(
	dataset: string,
	{ epsilon, delta }: LocalAnswer["charged"],
	person?: PersonBounds,
): string {
	const unit = person === undefined ? "" : ` ${unitText({ unit: "person", ...person })}`;
	return `Charged to ${dataset}: epsilon ${epsilon}, delta ${delta}${unit}.`;
}
