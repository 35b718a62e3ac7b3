/** Collects what a user can read about the jobs and models in a store. */
import type { RpcClient } from "#node/rpc/client.ts";
import type { ReleasedOrganizations } from "../organizations.ts";
import { runCommand } from "./commandLine.ts";

/** By `ORGANIZATION KIND ID`. A refusal is `{ error: CODE }`. */
export type Readings = Record<string, unknown>;

const PREDICTED_ROWS = 4;
const UNFINISHED = ["proposed", "running", "waiting"];

/** North Clinic proposed the jobs. Eastgate was killed, restored or held analyses, depending on the release. */
export function isRead(slug: string): boolean {
	return slug.startsWith("north") || slug.startsWith("eastgate");
}

export async function collectReadings(organizations: ReleasedOrganizations): Promise<Readings> {
	const readings: Readings = {};
	for (const slug of organizations.slugs) {
		const client = await organizations.client(slug);
		const print = (...args: string[]) =>
			runCommand(["--data-dir", organizations.path(slug, "node"), ...args]);
		const read: Reader = async (name, ask) => {
			readings[`${slug} ${name}`] = await ask().catch(keepCode);
		};

		const { jobs } = await client.call("job.list", {});
		for (const { id: job, state } of jobs) {
			await read(`job.show ${job}`, () => client.call("job.show", { job }));
			await read(`job-text ${job}`, () => print("job", "show", job));
			if (state !== "completed") continue;
			await read(`report-html ${job}`, () => readReport(client, job, "html"));
			await read(`report-csv ${job}`, () => readReport(client, job, "csv"));
		}

		const unfinished = jobs.filter(({ state }) => UNFINISHED.includes(state)).map(({ id }) => id);
		for (const { id, job } of (await client.call("model.list", {})).models) {
			// A node that was killed applies its last round some time after its start.
			if (slug.startsWith("north") || !unfinished.includes(job)) await readModel(client, id, read);
		}

		await read("budget.audit", () => client.call("budget.audit", {}));
		await read("audit.verify", async () => {
			// Each start and each call adds to the log.
			const { size: _size, checkpoints: _checkpoints, ...lasting } = await client.call("audit.verify", {});
			return lasting;
		});
	}
	// The stores are unpacked into a new folder each time.
	return JSON.parse(JSON.stringify(readings).replaceAll(organizations.path("."), "/unpacked"));
}

type Reader = (name: string, ask: () => Promise<unknown>) => Promise<void>;

function keepCode(error: { code?: unknown }): object {
	if (typeof error.code !== "string") throw error;
	return { error: error.code };
}

async function readReport(client: RpcClient, job: string, format: "html" | "csv"): Promise<string> {
	const { base64 } = await client.call("job.report", { job, format });
	return Buffer.from(base64, "base64").toString();
}

async function readModel(client: RpcClient, job: string, read: Reader): Promise<void> {
	const shown = client.call("model.show", { job });
	await read(`model.show ${job}`, () => shown);
	const model = await shown.catch(() => undefined);
	if (model === undefined) return;

	for (const format of model.formats)
		await read(`export-${format} ${job}`, async () => {
			const { files } = await client.call("model.export", { job, format });
			return Object.fromEntries(files.map(({ name, sha256 }) => [name, sha256]));
		});

	if (model.records === undefined) return;
	const columns = listInputs(model.records as unknown as Schema);
	if (columns.length === 0) return;

	const predict = (rows: Cell[][]) => {
		const name = (cells: Cell[]) => Object.fromEntries(columns.map(({ name }, at) => [name, cells[at]!]));
		return client.call("model.predict", { job, rows: columns[0]?.name ? rows.map(name) : rows });
	};
	const rows = Array.from({ length: PREDICTED_ROWS }, (_, row) =>
		columns.map((column, index) => makeCell(column, row + index)),
	);
	await read(`model.predict ${job}`, () => predict(rows));

	const emptyRow = columns.map(({ missing }, index) => (missing === undefined ? rows[0]![index]! : null));
	await read(`model.predict-missing ${job}`, () => predict([emptyRow]));
}

type Cell = string | number | null;

interface Schema {
	readonly features: { readonly columns?: Column[]; readonly count?: number };
}

function listInputs({ features: { columns, count = 0 } }: Schema): Column[] {
	return columns ?? Array.from({ length: count }, () => ({ kind: "number", bounds: [0, 4] }));
}

interface Column {
	readonly name?: string;
	readonly kind: string;
	readonly bounds?: readonly [number | string, number | string];
	readonly values?: readonly string[];
	readonly missing?: unknown;
}

/** Returns a valid value of a column, which varies with `step`. */
function makeCell({ kind, bounds, values }: Column, step: number): string | number {
	if (values !== undefined) return values[step % values.length]!;
	if (kind === "yes-no") return step % 2;
	if (bounds === undefined) return `value-${step}`;

	const [low, high] = bounds;
	if (typeof low === "string" || typeof high === "string") return bounds[step % 2]!;
	// Schemas often have bounds far above the data, so most values lie near the lower one.
	return low + (high - low) * [0.02, 0.1, 0.4, 0.9][step % 4]!;
}
