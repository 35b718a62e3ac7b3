/**
 * `althing job rehearse`: runs a job on a testnet with mock rows. The user's own node is only asked for public schemas,
 * the charter and `job.check`, so it reads no record, spends no budget and asks for no approval.
 */

import { AlthingError, hasCode } from "#crypto/error.ts";
import { rulesSchema } from "#protocols/federation/charter/rules.ts";
import { AUTOMATIC, anyReading, type OpenJob, protocolOf } from "#src/catalog/protocolChoice.ts";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import { catalog } from "#src/data/catalog.ts";
import { requirePlainColumns } from "#src/data/features/featureColumns.ts";
import { type DatasetSchema, datasetSchemaShape } from "#src/data/schema.ts";
import { described } from "#src/jobs/keys/describedRecords.ts";
import { withPeerIds } from "#src/jobs/keys/memberKeys.ts";
import type { Specification } from "#src/jobs/specification.ts";
import {
	exactTrainingSchema,
	isExactTraining,
	planExactJob,
} from "#src/techniques/training/job/exactTraining.ts";
import { isOpenTraining, openTrainingSchema } from "#src/techniques/training/job/openTraining.ts";
import { modelChoices } from "#src/techniques/training/job/plannedJob.ts";
import { isMapping } from "#src/yaml/schemaForms.ts";
import type { JsonObject } from "../../api/common.ts";
import type { SchemaRequest } from "../../api/data/offers.ts";
import type { FederationView } from "../../api/federation/membership.ts";
import type { RpcClient } from "../../rpc/client.ts";
import { requireNew, writeOutput } from "../common/outputFiles.ts";
import type { Session } from "../common/session.ts";
import { printable } from "../common/text.ts";
import { schemaProblems } from "../data/offerText.ts";
import { readSchemaFile } from "../data/schemaFile.ts";
import { readOpenJobFile } from "./jobFile.ts";
import { jobText } from "./jobText.ts";
import { MOCK_NOTICE, mockReport } from "./mockReport.ts";
import type { LaunchTestnet } from "./mockRun.ts";
import { formatOf, type ReportOptions } from "./reportFile.ts";
import { jobResultText } from "./resultText.ts";

export interface RehearseOptions extends ReportOptions {
	readonly schema?: string;
	readonly rows?: number;
	readonly nodes?: number;
}

const DEFAULT_ROWS = 1000;
/** Without --nodes, a rehearsal has the federation's size within this range. */
const MEMBERS = { least: 3, most: 8 };
/** The refusals that concern one organization's state and not the job file. A submission only warns of them. */
const OWN_REFUSAL = /^(?:policy|budget)\./;
/** With the key `data.set`, these would pass once this organization has registered the dataset. */
const WITHOUT_RECORDS = ["job.needs_records", "job.too_few_parties"];

/** @returns the exit code @throws AlthingError as `job submit` would, or `usage.*` */
export async function rehearse(
	session: Session,
	file: string,
	options: RehearseOptions,
	launch: LaunchTestnet,
): Promise<number> {
	const { out } = session;
	const path = options.out;
	const format = options.format ?? formatOf(path);
	if (options.format !== undefined && path === undefined)
		throw new AlthingError("usage.invalid", "--format needs --out.");
	requireNew(path, options.force);

	const written = await readOpenJobFile(file, session.client);
	requireBuiltInModel(written);
	const client = await runningNode(session);
	const federation = await client?.call("federation.show", {}).catch(unless("federation.none"));
	const { job, schema: registered } = await withSchema(written, options, client, out.note);
	const members = mockMembers(federation, options.nodes);
	const spec = resolved(job, registered, members.length);
	const isChecked = client !== undefined && (await checkedBy(client, job, out.note));
	if (!isChecked)
		out.note(
			"warning: The job was not checked by a node in a federation, so the federation's charter may still refuse it.",
		);
	const { length } = listContributors(federation);
	if (federation !== undefined && length !== members.length)
		out.note(
			`The federation has ${length} members${length < federation.members.length ? " with records" : ""}, but this rehearsal has ${members.length}.`,
		);

	const { set, maximumRecordsPerSite: cap } = spec.data as Specification["data"] & {
		maximumRecordsPerSite?: unknown;
	};
	return launch([], {
		set,
		job: withPeerIds(job, (peer) => members.find((member) => member.peer === peer)?.name),
		schema: spec.data.description ?? registered,
		members: members.map(({ name }) => name),
		rules: federation && members.length > 2 ? mockRules(federation.rules, members.length) : undefined,
		rows: options.rows ?? Math.min(DEFAULT_ROWS, typeof cap === "number" ? cap : DEFAULT_ROWS),
		note: out.note,
		conclude: async (mock, detail) => {
			if (path !== undefined)
				await writeOutput(path, (await mockReport(mock, detail, format)).toString("base64"), options.force);
			const notice = out.colors.bold(MOCK_NOTICE);
			out.result({ mock: true, notice: MOCK_NOTICE, file: path, job: detail }, () =>
				[
					notice,
					detail.answer === undefined ? jobText(detail, out) : jobResultText(detail, out),
					notice,
					...(path ? [printable(`Wrote ${path}.`)] : []),
				].join("\n\n"),
			);
		},
	}).catch((error: unknown) => {
		// In a clone, the testnet is a separate build with its own error class.
		const { code, message, facts } = error as Partial<AlthingError>;
		throw code !== undefined && facts !== undefined ? new AlthingError(code, String(message), facts) : error;
	});
}

function unless(...codes: readonly string[]): (error: unknown) => undefined {
	return (error) => {
		if (!codes.some((code) => hasCode(error, code))) throw error;
		return undefined;
	};
}

async function runningNode(session: Session): Promise<RpcClient | undefined> {
	const answering = async () => {
		const client = await session.client();
		await client.call("node.status", {});
		return client;
	};
	// A node that was named by its socket or URL must answer.
	return session.isLocal ? answering().catch(unless("rpc.not_running")) : answering();
}

/** Finds the dataset's public schema, and writes it into the job if the node would not know it. */
async function withSchema(
	job: OpenJob,
	options: RehearseOptions,
	client: RpcClient | undefined,
	note: (text: string) => void,
): Promise<{ readonly job: OpenJob; readonly schema: DatasetSchema }> {
	const data = job.data as Specification["data"];
	const stating = (schema: DatasetSchema) => ({
		job: { ...job, data: { ...data, description: schema } },
		schema,
	});
	if (data.description !== undefined && options.schema !== undefined)
		throw new AlthingError("usage.invalid", "The job has a schema under data.description. Omit --schema.");
	if (data.description !== undefined) return { job, schema: data.description };
	if (options.schema !== undefined) return stating((await readSchemaFile(options.schema)).description);

	const request = { name: data.set, waitFor: job.waitFor as SchemaRequest["waitFor"] };
	const found = await client?.call("data.schema", request).catch(unless("data.not_found"));
	if (found?.source === "published") {
		note(printable(found.note!));
		return stating(datasetSchemaShape.parse(found.records));
	}
	const schema = found ? datasetSchemaShape.parse(found.records) : catalog.get(data.set)?.description;
	if (schema !== undefined) return { job, schema };
	throw new AlthingError(
		"job.unknown_data",
		`No schema of dataset "${data.set}" is known. Pass --schema FILE, add it under data.description, or start a node that either has the dataset or is in a federation where a member publishes it.`,
	);
}

function requireBuiltInModel({ model }: OpenJob): void {
	if (isMapping(model) && model.kind === "trainer")
		throw cannotRehearse("a trainer reads its own records. Use `althing testnet --trainer FOLDER`");
}

/** The mock node plans the job itself, and nothing that is checked here depends on its choice. */
function withAnyModel(job: OpenJob, schema: DatasetSchema): OpenJob {
	if (isExactTraining(job)) return planExactJob(exactTrainingSchema.parse(job)).job;
	const open = openTrainingSchema.parse(job);
	return { ...open, model: modelChoices({ schema: described(open, schema).data.description }).at(-1)!.model };
}

/** Resolves a job as a node would. @throws AlthingError `job.*`, or `usage.invalid` if mock rows cannot serve it */
function resolved(written: OpenJob, schema: DatasetSchema, members: number): Specification {
	const job = isOpenTraining(written) ? withAnyModel(written, schema) : written;
	const spec =
		protocolOf(job) === AUTOMATIC
			? anyReading(job, schema, members)
			: resolveSpecification(checkAnyJob(job), schema);
	const { start, evaluates, validates, alignment } = traitsOf(spec);
	if ((start ?? evaluates ?? validates) !== undefined)
		throw cannotRehearse("it needs a trained model, which mock nodes lack");
	if (alignment !== undefined)
		throw cannotRehearse(
			"each organization has different columns. Use `althing testnet --key` with a file for each",
		);
	requirePlainColumns("A rehearsal", schema.features);
	return spec;
}

function cannotRehearse(why: string): AlthingError {
	return new AlthingError("usage.invalid", `This job cannot run on mock rows, because ${why}.`);
}

/**
 * Has the user's node check the job as it checks a submission.
 * @returns false if the node is in no federation
 * @throws AlthingError what the submission would throw
 */
async function checkedBy(client: RpcClient, job: OpenJob, note: (text: string) => void): Promise<boolean> {
	const { problems, schemas, cost } = await client.call("job.check", { file: JSON.stringify(job) });
	const lacksRecords = problems.some(({ code, key }) => key === "data.set" && WITHOUT_RECORDS.includes(code));
	for (const { code, message } of [...problems, ...schemaProblems(schemas)]) {
		if (code === "federation.not_member") return false;
		if (cost === undefined && !lacksRecords && !OWN_REFUSAL.test(code)) throw new AlthingError(code, message);
		if (code !== "policy.no_data")
			note(printable(`warning: The real job would be refused: ${message} (${code})`));
	}
	return true;
}

function listContributors(federation: FederationView | undefined): FederationView["members"] {
	return federation?.members.filter(({ withoutRecords }) => !withoutRecords) ?? [];
}

/** Names one mock organization after each member with records, this one first. */
function mockMembers(federation: FederationView | undefined, nodes: number | undefined) {
	const real = listContributors(federation).toSorted((a, b) => Number(b.self) - Number(a.self));
	const isPair = real.length === 2 && federation?.rules.sumsOfTwo === true;
	const length = nodes ?? (isPair ? 2 : Math.max(MEMBERS.least, Math.min(MEMBERS.most, real.length)));
	return Array.from({ length }, (_, at) => ({
		peer: real[at]?.peer,
		name: printable(`Mock ${at + 1}${real[at] ? ` (${real[at].organization.slice(0, 60)})` : ""}`),
	}));
}

/** Keeps the rules that shape a job's defaults and noise, without those about approvals, sizes and keys. */
function mockRules(rules: JsonObject, members: number): JsonObject {
	const { assumedCorruptFraction, minimumSurvivorFraction, minimumCohort, privacyFloor } =
		rulesSchema.parse(rules);
	const { exactDisclosures: _, ...floor } = privacyFloor;
	const cohort = Math.min(minimumCohort, members);
	return {
		assumedCorruptFraction,
		minimumSurvivorFraction,
		minimumCohort: cohort,
		privacyFloor: floor as JsonObject,
	};
}
