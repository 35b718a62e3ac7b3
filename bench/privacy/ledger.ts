/** Measures start-up, budget audit and disk use after a long history of charges. */
import { mkdtemp, readdir, readFile, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { stringify } from "yaml";
import { encodeCanonical } from "../../crypto/encoding/cbor.ts";
import type { Encodable } from "../../crypto/encoding/cborWriter.ts";
import type { RecordKind } from "../../node/api/restoreRules.ts";
import { Budgets } from "../../node/budget/budgets.ts";
import { BUDGET_KIND } from "../../node/budget/ledgerRecords.ts";
import { summariseInThread } from "../../node/budget/summaries.ts";
import { openKeystore } from "../../node/keystore/keystore.ts";
import { CHANGE_KIND, openStore, type Store } from "../../node/store/index.ts";
import { gaussian } from "../../src/privacy/accounting/events.ts";
import { PARTITIONS } from "../../src/privacy/budget/records.ts";
import type { Daemon } from "../../testnet/daemon.ts";
import { recordFiles, sliceDataset } from "../../testnet/dataSlices.ts";
import { foundOrganizations, type Organization } from "../../testnet/organizations.ts";
import type { Bench, Table } from "../bench.ts";
import { builtDaemons } from "../daemons/builtDaemons.ts";
import { addRounds, train } from "../daemons/pastRounds.ts";

interface Options {
	readonly [name: string]: readonly number[] | string;
	readonly charges: readonly number[];
	readonly jobs: readonly number[];
}

const DATA = "digits-8x8";
const BUDGET = { epsilon: 100, delta: 1e-4 };
/** The number of queries written together. */
const TOGETHER = 500;
/** The number of distinct noise levels, since real queries use different ones. */
const NOISES = 100;

export const ledger: Bench<Options> = {
	name: "ledger",
	summary: "daemon start-up and budget audit after many charges",
	options: {
		charges: { description: "charges in the journal", default: [0, 10_000, 100_000] },
		jobs: {
			description: "completed training jobs that the charges paid for; 0 charges queries instead",
			default: [0],
		},
	},
	libraries: ["level"],
	notes: [
		"Charges are for local queries or for rounds. Each is charged to both the training and test sets, finalized, and recorded as executed.",
		"Jobs are trained by three daemons for two rounds; those that follow are written as copies of the second one.",
		"A real daemon then starts on that directory for the second time: CPU seconds of all its threads until its admin RPC answers, and from there to the audit's answer.",
	],
	async run({ charges, jobs }) {
		const rows: Row[] = [];
		for (const trained of jobs) for (const count of charges) rows.push(await measure(count, trained));
		return [{ title: "ledger", rows }];
	},
};

type Row = Table["rows"][number];

async function measure(charges: number, jobs: number): Promise<Row> {
	const root = await mkdtemp(join(tmpdir(), "althing-ledger-"));
	try {
		const organizations = await foundOrganizations(root, recordFiles(await sliceDataset(DATA, 3)));
		const [organization] = organizations as [Organization];
		if (jobs > 0) await train(organizations, jobs);
		else await configure(organization);
		await withStore(organization, (store) =>
			jobs > 0 ? addRounds(store, charges / PARTITIONS.length / jobs, chargesOf) : ask(store, charges),
		);
		return { charges, jobs, ...(await startAndAudit(organization)), diskMiB: await diskMiB(organization) };
	} finally {
		await rm(root, { recursive: true, force: true });
	}
}

async function configure({ name, configFile }: Organization): Promise<void> {
	const configuration = {
		organization: { name },
		network: { listen: ["/ip4/127.0.0.1/tcp/0"] },
		budgets: BUDGET,
		health: { port: 0 },
	};
	await writeFile(configFile, stringify(configuration), { mode: 0o600 });
}

/** Writes to the store of a stopped node. The node indexes the new records when it next opens the store. */
async function withStore(
	{ dataDirectory, passphraseFile }: Organization,
	write: (store: Store) => Promise<void>,
): Promise<void> {
	const passphrase = (await readFile(passphraseFile, "utf8")).trim();
	const { storeKey } = await openKeystore({ directory: dataDirectory, passphrase });
	const opened = () =>
		openStore({
			directory: join(dataDirectory, "store"),
			key: storeKey,
			summarise: summariseInThread((error) => {
				throw error;
			}),
		});
	const written = await opened();
	await write(written);
	await written.close();
	const indexed = await opened();
	await indexed.close();
}

/** Writes the records that a node's queries leave behind. */
async function ask({ journal }: Store, charges: number): Promise<void> {
	const budgets = new Budgets({ journal, records: [], defaults: BUDGET });
	await budgets.openAccount(DATA);
	const questions = charges / PARTITIONS.length;
	for (let asked = 0; asked < questions; asked += TOGETHER) {
		const together = Math.min(TOGETHER, questions - asked);
		const records = Array.from({ length: together }, (_, i) =>
			chargesOf(`question-${asked + i}`, 0, asked + i),
		).flat();
		await Promise.all(
			records.map(([kind, body]) => journal.append(kind as RecordKind, encodeCanonical(body))),
		);
	}
}

/**
 * Returns the charge records of a query or a round.
 * @param number determines the amount of noise
 */
function chargesOf(jobId: string, round: number, number = round): [kind: string, body: Encodable][] {
	const at = new Date().toISOString();
	const event = { ...gaussian(1000 + (number % NOISES)) };
	const ids = PARTITIONS.map((partition) => ({ partition, id: `${jobId}/${round}/${partition}` }));
	const entry = (record: Encodable, more = {}) => ({ at, by: "node", record, ...more });
	return [
		...ids.map(({ partition, id }): [string, Encodable] => {
			const charged = { dataset: DATA, partition, jobId, round, chargeId: id };
			const record = { type: "charge", ...charged, attempt: 0, event, extraDelta: 0, analyst: "ann" };
			return [BUDGET_KIND, entry(record, { epsilonAfter: number / 99_991 })];
		}),
		...ids.map(({ id }): [string, Encodable] => [BUDGET_KIND, entry({ type: "finalise", chargeId: id })]),
		...ids.map(({ partition, id }): [string, Encodable] => {
			const value = {
				id,
				budgetId: `${DATA}/${jobId}`,
				mechanism: event.kind,
				parameters: { query: "count", event, privacyUnit: "record", partition, round },
				epsilonConsumed: 0.01,
				deltaConsumed: 1e-6,
				utilityMetrics: {},
				durationMs: number / 997,
				executedAt: at,
			};
			return [CHANGE_KIND, { collection: "mechanism-executions", key: id, value }];
		}),
	];
}

async function startAndAudit(organization: Organization): Promise<Row> {
	const [daemon] = (await builtDaemons([organization])) as [Daemon];
	// History is written faster here than it is summarized, so the first start writes an up-to-date summary.
	await daemon.start(new AbortController().signal);
	await daemon.stop();
	const startedMs = performance.now();
	await daemon.start(new AbortController().signal);
	try {
		const startSeconds = (performance.now() - startedMs) / 1000;
		const started = await usageOf(daemon);
		const askedMs = performance.now();
		const { differences } = await daemon.client.call("budget.audit", {});
		const auditSeconds = (performance.now() - askedMs) / 1000;
		const audited = await usageOf(daemon);
		return {
			startCpuSeconds: started.cpuSeconds,
			startSeconds,
			startedRssMiB: started.residentMiB,
			auditCpuSeconds: audited.cpuSeconds - started.cpuSeconds,
			auditSeconds,
			auditedRssMiB: audited.residentMiB,
			differences: differences.length,
		};
	} finally {
		await daemon.stop();
	}
}

/** Reads the process's usage since its start, across all threads, from Linux's /proc. */
async function usageOf({
	pid,
}: Daemon): Promise<{ readonly cpuSeconds: number; readonly residentMiB: number }> {
	const fields = (await readFile(`/proc/${pid}/stat`, "utf8")).split(") ")[1]?.split(" ").map(Number) ?? [];
	const [userTicks = Number.NaN, systemTicks = Number.NaN] = fields.slice(11, 13);
	const residentPages = fields[21] ?? Number.NaN;
	return { cpuSeconds: (userTicks + systemTicks) / 100, residentMiB: residentPages / 256 };
}

async function diskMiB({ dataDirectory }: Organization): Promise<number> {
	const files = await readdir(join(dataDirectory, "store"), { recursive: true, withFileTypes: true });
	let bytes = 0;
	for (const file of files) if (file.isFile()) bytes += (await stat(join(file.parentPath, file.name))).size;
	return bytes / 2 ** 20;
}
