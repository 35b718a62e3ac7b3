/** One run of a case on one dataset: its mechanisms, and everything else that leaves the nodes. */

import { AlthingError } from "#crypto/error.ts";
import type { JobDetail } from "#node/api/jobs/jobs.ts";
import { modelFormats } from "#node/api/jobs/modelFormats.ts";
import type { RpcClient } from "#node/rpc/client.ts";
import type { MethodName, ParamsOf, ResultOf } from "#node/rpc/methods/index.ts";
import { parseAnyJob } from "#src/catalog/specification.ts";
import type { Specification } from "#src/jobs/specification.ts";
import { setRecorder } from "#src/privacy/mechanisms/recording.ts";
import type { StudyAnswer } from "#src/techniques/study/contract/answer.ts";
import type { Case } from "../cases/case.ts";
import { firstUnits, type Table } from "../cases/tables.ts";
import { nodeContext } from "../process/nodeContext.ts";
import { observed, sampling } from "../process/taps.ts";
import { type Charge, chargeSchema } from "./charges.ts";
import { Facts } from "./facts.ts";
import type { MlflowListener } from "./mlflow.ts";
import { clientOf, type Node, type Nodes, register, until, writeTable } from "./nodes.ts";
import { reportSamplesTo } from "./sampleTaps.ts";
import { Tape } from "./tape.ts";

const ENDED = ["completed", "failed", "aborted", "rejected"];
/** Records or persons of the nodes whose dataset stays the same. */
const OTHER_UNITS = 80;
/** A node whose keys are unusable leaves the approval to its operator, who gives it after this long. */
const APPROVAL_MS = 5000;
/** All members are up and approve, so a job that stays proposed or waiting for this long will not go on. */
const STALL_MS = 20_000;

export class Run {
	readonly facts = new Facts();
	readonly tape: Tape;
	/** The jobs that ran. */
	readonly specs: Specification[] = [];
	/** Why a job did not complete. */
	readonly refusals: string[] = [];
	/** The kinds of session in which a node sent a masked input. */
	readonly sessions = new Set<"full" | "fast">();
	/** Of the node whose dataset changes. */
	readonly charges: Charge[] = [];
	/** By node, the number of mechanisms that ran before the last job. */
	earlierCalls: ReadonlyMap<number, number> = new Map();
	lastJob: string | undefined;
	nodes: readonly Node[] = [];
	/** A data scientist at each node. */
	readonly #scientists: RpcClient[] = [];
	readonly #mayStall: boolean;

	private constructor(tape: Tape, mayStall: boolean) {
		this.tape = tape;
		this.#mayStall = mayStall;
	}

	/**
	 * @param changed the tables of the nodes from `audited.changed` on
	 * @param recorded the run whose outputs are replayed; none for a recording
	 * @param skipsRehearsals in a replay, pads work without rehearsing it
	 */
	static async of(
		audited: Case,
		changed: readonly Table[],
		{ nodes, mlflow }: { readonly nodes: Nodes; readonly mlflow: MlflowListener },
		recorded?: Run,
		skipsRehearsals = false,
	): Promise<Run> {
		const movesShares = audited.movesShares && audited.members > 1;
		const replay = recorded && { of: recorded.tape, movesShares, skipsRehearsals };
		const run = new Run(new Tape(() => nodeContext.getStore() ?? -1, replay), audited.mayFail);
		run.nodes = await nodes.start(audited);
		try {
			mlflow.facts = run.facts;
			run.#listen();
			for (const [index, node] of run.nodes.entries()) {
				const table =
					changed[index - audited.changed] ?? firstUnits(await audited.tables(index), OTHER_UNITS);
				await (audited.isRegistered ? register : writeTable)(node, table);
				const { token } = await node.admin.call("token.create", { name: "analyst", role: "data_scientist" });
				run.#scientists.push(clientOf(node.directory, token));
			}
			await audited.act(run);
			await run.#observeNode(audited.changed);
		} finally {
			setRecorder(undefined);
			observed.packet = () => {};
			await nodes.stop();
			mlflow.finish();
		}
		return run;
	}

	/** Calls a node as a data scientist. The answer, or the error, is a fact. */
	async ask<Name extends MethodName>(
		method: Name,
		params: ParamsOf<Name>,
		node = 0,
		label: string = method,
	): Promise<ResultOf<Name> | undefined> {
		try {
			const answer = await this.#scientists[node]!.call(method, params);
			this.facts.add(`node ${node} ${label}`, answer);
			return answer;
		} catch (error) {
			if (!(error instanceof AlthingError)) throw error;
			this.facts.add(`node ${node} ${label} error`, [error.code, error.message, error.facts]);
			if (!method.startsWith("model.")) this.refusals.push(`${method}: ${error.message}`);
			return undefined;
		}
	}

	/** Submits a job file at the first node and observes the job. @returns its id, if it was proposed */
	async job(file: object): Promise<string | undefined> {
		const spec = parseAnyJob(JSON.stringify(file), "job.json") as never;
		return await this.#proposed((scientist) => scientist.call("job.submit", { spec }));
	}

	/** As {@link job}, for a text that the node checks and completes with its defaults. */
	async jobFile(file: string): Promise<string | undefined> {
		const { spec, problems = [] } = (await this.ask("job.check", { file })) ?? {};
		this.refusals.push(...problems.map(({ message }) => message));
		if (spec === undefined) return undefined;
		return await this.#proposed((scientist) => scientist.call("job.submit", { spec }));
	}

	/** Proposes the evaluation of a trained model and observes that job. */
	async evaluation(params: ParamsOf<"model.proposeEvaluation">): Promise<void> {
		await this.#proposed((scientist) => scientist.call("model.proposeEvaluation", params));
	}

	/** Proposes the study that validates a model, and observes it. */
	async validation(params: ParamsOf<"model.proposeValidation">): Promise<void> {
		await this.#proposed((scientist) => scientist.call("model.proposeValidation", params));
	}

	async #proposed(propose: (scientist: RpcClient) => Promise<{ id: string }>): Promise<string | undefined> {
		this.earlierCalls = new Map([...this.tape.calls].map(([node, { length }]) => [node, length]));
		let job: string;
		try {
			job = (await propose(this.#scientists[0]!)).id;
		} catch (error) {
			if (!(error instanceof AlthingError)) throw error;
			this.facts.add("proposal error", [error.code, error.message, error.facts]);
			this.refusals.push(error.message);
			return undefined;
		}
		await this.observeJob(job);
		return job;
	}

	/** Waits for the end of a job, and observes it and its model. */
	async observeJob(job: string, expected: JobDetail["state"] = "completed"): Promise<void> {
		const label = `job ${this.specs.length}`;
		this.lastJob = job;
		const details = await Promise.all(this.nodes.map((node) => untilEnded(node, job, this.#mayStall)));
		for (const [index, detail] of details.entries()) {
			if (index === 0) this.specs.push(detail.spec as never);
			if (detail.state !== expected) this.refusals.push(`${detail.state}: ${detail.reason}`);
			this.refusals.push(...refusedAnalyses(detail));
		}
		for (const index of this.nodes.keys()) await this.ask("job.show", { job }, index, label);
		await this.#observeModel(job, label);
	}

	async #observeModel(job: string, label: string): Promise<void> {
		if ((await this.ask("model.show", { job }, 0, `${label} model`)) === undefined) return;
		for (const format of modelFormats) {
			const exported = await this.ask("model.export", { job, format }, 0, `${label} model ${format}`);
			for (const { path } of exported?.files ?? [])
				this.facts.add(`node 0 ${label} model file ${path}`, await this.#scientists[0]!.download(path));
		}
		await until("MLflow", async () => {
			const { jobs } = await this.nodes[0]!.admin.call("mlflow.status", {});
			return jobs.every(({ state }) => state !== "pending");
		});
	}

	async #observeNode(index: number): Promise<void> {
		for (const { name } of (await this.ask("data.list", {}, index))?.datasets ?? [])
			await this.ask("data.show", { name }, index);
		await this.ask("budget.show", {}, index);
		await this.ask("budget.report", {}, index);
		const { admin } = this.nodes[index]!;
		this.facts.add("alerts", await admin.call("alert.list", {}));
		for (let from = 0; ;) {
			const { entries } = await admin.call("audit.entries", { from, limit: 1000 });
			// Position and salt follow from the order in which concurrent entries were written.
			for (const { index: _index, salt: _salt, ...entry } of entries) {
				this.facts.add(`audit ${entry.type}`, entry);
				if (entry.type === "budget.charged")
					this.charges.push({ ...chargeSchema.parse(entry.facts), job: entry.job });
			}
			if (entries.length < 1000) break;
			from += entries.length;
		}
	}

	#listen(): void {
		setRecorder(this.tape);
		reportSamplesTo(this.tape);
		sampling.isAdded = (person) => this.tape.isAdded(person);
		observed.plaintext = (name, values) =>
			this.facts.add(`node ${nodeContext.getStore()} decrypts ${name}`, values);
		const copies = new Map<string, number>();
		observed.packet = (channel, kind, { body, blob }) => {
			const path = `node ${nodeContext.getStore()} sends ${channel.replace(/[0-9a-f]{16,}/, "")} ${kind}`;
			const size = `${body.length} + ${blob?.length ?? 0} bytes`;
			// Facts are a set: without a count, a list that is longer by whole chunks would look the same.
			const copy = (copies.get(path + size) ?? 0) + (body.length + (blob?.length ?? 0) > 1024 ? 1 : 0);
			copies.set(path + size, copy);
			this.facts.add(path, `${size}, copy ${copy}`);
			if (kind.includes("session/input")) this.sessions.add("full");
			if (kind.includes("fast/input")) this.sessions.add("fast");
			if (kind.endsWith("/publicPart")) this.facts.add(`${path}.content`, blob);
		};
	}
}

/** A study completes even if it refuses its analyses, whose later sums would then escape the audit. */
function refusedAnalyses({ answer }: JobDetail): string[] {
	const { analyses = [] } = (answer ?? {}) as Partial<StudyAnswer>;
	return analyses.flatMap((analysis) => ("refused" in analysis ? [analysis.refused.reason!] : []));
}

async function untilEnded({ admin }: Node, job: string, mayStall: boolean): Promise<JobDetail> {
	let activeMs = performance.now();
	let isAsked = false;
	const show = () => admin.call("job.show", { job }).catch(() => undefined);
	return await until(`the end of job ${job}`, async () => {
		const detail = await show();
		if (detail === undefined) return false;
		if (detail.state !== "proposed" && detail.state !== "waiting") activeMs = performance.now();
		const idleMs = mayStall ? performance.now() - activeMs : 0;
		// The approval is in the audit log, so it is compared. It fails if the node has already decided.
		if (detail.state === "proposed" && idleMs > APPROVAL_MS && !isAsked) {
			isAsked = true;
			await admin.call("job.approve", { job }).catch(() => undefined);
		}
		return (ENDED.includes(detail.state) || idleMs > STALL_MS) && detail;
	}).catch(async (error) => {
		throw new Error(`${error.message}: ${(await show())?.reason}`);
	});
}
