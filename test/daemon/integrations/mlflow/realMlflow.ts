/** A real MLflow on loopback, behind a gateway that asks for credentials, sees every request, and fails on demand. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, realpathSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { delimiter, dirname, join } from "node:path";
import { createInterface } from "node:readline";
import { buffer } from "node:stream/consumers";

const PROGRAM = (process.env.PATH ?? "")
	.split(delimiter)
	.map((folder) => join(folder, "mlflow"))
	.find(existsSync);
export const IS_SKIPPED = PROGRAM === undefined;
export const SECRET = "a-secret-for-tests";
const ACCEPTED = [`Bearer ${SECRET}`, `Basic ${btoa(`node:${SECRET}`)}`];

export interface Seen {
	/** Below /api/2.0/. */
	readonly path: string;
	readonly body: Buffer;
}

type Pair = { key: string; value: string };
interface StoredRun {
	info: { run_id: string; run_name: string; status: string; end_time?: number };
	data: { params: Pair[]; metrics: { key: string }[] };
}
type Predicted = { columns: string[]; data: (string | number)[][]; error?: string };

export type RealMlflow = Awaited<ReturnType<typeof startMlflow>>;

export async function startMlflow(directory: string) {
	if (PROGRAM === undefined)
		throw new Error("mlflow is not on PATH: install requirements.txt of this folder");
	const child = spawn(
		join(dirname(realpathSync(PROGRAM)), "python3"),
		[join(import.meta.dirname, "server.py")],
		{
			cwd: directory,
			env: { HOME: directory, TMPDIR: directory, OMP_NUM_THREADS: "1" },
		},
	);
	const stderr = buffer(child.stderr);
	const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
	async function answer() {
		const { done, value } = await lines.next();
		if (done) throw new Error(`MLflow ended: ${await stderr}`);
		return JSON.parse(value);
	}
	const api = `http://127.0.0.1:${await answer()}/api/2.0/`;
	const gateway = await startGateway(api);
	async function ask<Answer>(path: string, body?: object, method = "POST"): Promise<Answer> {
		const headers = { "content-type": "application/json" };
		const response = await fetch(
			`${api}mlflow/${path}`,
			body && { method, headers, body: JSON.stringify(body) },
		);
		if (!response.ok) throw new Error(await response.text());
		return (await response.json()) as Answer;
	}
	return {
		gateway,
		ask,
		async runs(job: string) {
			const search = {
				experiment_ids: ["1"],
				filter: `tags.\`althing.job\` = '${job}'`,
				run_view_type: "ALL",
			};
			return (await ask<{ runs?: StoredRun[] }>("runs/search", search)).runs ?? [];
		},
		/** Steps and values. */
		async history({ info }: StoredRun, key: string) {
			const path = `metrics/get-history?run_id=${info.run_id}&metric_key=${key}&max_results=1000`;
			const { metrics = [] } = await ask<{ metrics?: { step: number; value: number }[] }>(path);
			return metrics.sort((a, b) => a.step - b.step).map(({ step, value }) => [step, value]);
		},
		async files({ info }: StoredRun) {
			const { files = [] } = await ask<{ files?: { path: string }[] }>(
				`artifacts/list?run_id=${info.run_id}&path=model`,
			);
			return files.map(({ path }) => path.slice("model/".length));
		},
		async versions(name: string) {
			const path = `model-versions/search?filter=name='${name}'`;
			return (await ask<{ model_versions?: { description: string }[] }>(path)).model_versions ?? [];
		},
		/** By `mlflow.pyfunc.load_model`. */
		predict(uri: string, csv: string, asTexts = false): Promise<Predicted> {
			child.stdin.write(`${JSON.stringify([uri, csv, asTexts])}\n`);
			return answer();
		},
		async stop() {
			gateway.close();
			child.kill("SIGKILL");
			await stderr;
		},
	};
}

async function startGateway(api: string) {
	const server = createServer(async (request, response) => {
		const { url = "", method = "", headers } = request;
		const body = await buffer(request).catch(() => undefined);
		if (body === undefined) return;
		const seen = { path: url.slice("/tracking/api/2.0/".length), body };
		gateway.seen.push(seen);
		const fault = ACCEPTED.includes(headers.authorization ?? "") ? gateway.fault(seen) : 401;
		if (fault === "hang") return;
		if (typeof fault === "number") return void response.writeHead(fault).end(`<p>${headers.authorization}`);
		const sent =
			method === "GET" ? {} : { method, body, headers: { "content-type": `${headers["content-type"]}` } };
		const answer = await fetch(api + seen.path, sent).catch(() => undefined);
		if (answer === undefined || fault === "lose the answer") response.destroy();
		else response.writeHead(answer.status).end(await answer.text());
	});
	await once(server.listen(0, "127.0.0.1"), "listening");
	const gateway = {
		url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/tracking/`,
		seen: [] as Seen[],
		/** A number is an HTTP status. */
		fault: (_request: Seen): number | "hang" | "lose the answer" | undefined => undefined,
		close: () => server.close().closeAllConnections(),
	};
	return gateway;
}
