/** Runs generated jobs on a federation of real daemons, through the admin RPC alone. */
import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { AlthingError } from "#crypto/error.ts";
import { isEnd } from "#node/api/jobs/jobEnds.ts";
import type { JobState } from "#node/api/jobs/jobs.ts";
import { addDataset } from "#node/cli/data/addDataset.ts";
import { jobResultText } from "#node/cli/jobs/resultText.ts";
import { techniqueNames } from "#src/catalog/techniques.ts";
import type { JobReportFormat } from "#src/jobs/results/reportFormats.ts";
import { Fleet, type FleetNode } from "../../daemon/fleet.ts";
import { characteristicsAt, PEERS, RULES } from "../generator/admission.ts";
import type { GeneratedJob } from "../generator/jobs.ts";
import { csvAt, nameOf, schemaAt, type Table } from "../generator/tables.ts";
import { MODEL } from "../generator/vocabulary.ts";
import { isAffordable } from "./cost.ts";
import { endWith, type Outcome, requireReadable } from "./outcome.ts";

const MAX_ROUNDS = 20;
const POLICY = {
	techniques: techniqueNames,
	maximumEpsilon: 100,
	maximumDelta: 1e-3,
	exactResultsPerYear: 1e6,
};

export class Daemons {
	readonly #fleet: Fleet;
	readonly #formats: readonly JobReportFormat[];
	readonly #datasets = new Set<string>();

	private constructor(fleet: Fleet, formats: readonly JobReportFormat[]) {
		this.#fleet = fleet;
		this.#formats = formats;
	}

	/** @param formats of the reports that every completed job must have */
	static async start(members: number, formats: readonly JobReportFormat[]): Promise<Daemons> {
		const budgets = { epsilon: 24, delta: 1e-3 };
		const fleet = await Fleet.start(members, (site) => ({
			policy: POLICY,
			budgets,
			characteristics: characteristicsAt(site),
		}));
		try {
			await fleet.found(RULES);
		} catch (error) {
			await fleet.end();
			throw error;
		}
		return new Daemons(fleet, formats);
	}

	end(): Promise<void> {
		return this.#fleet.end();
	}

	/** @throws a finding */
	async run(job: GeneratedJob): Promise<Outcome> {
		const submitter = this.#fleet.node(0);
		await this.#register(job.table);
		// No budget is large enough for all jobs together.
		for (const node of this.#fleet.nodes) await node.call("budget.renew", { account: nameOf(job.table) });
		const file = await this.#fillIn(job);
		const checked = await submitter.call("job.check", { file }).catch((error) => endWith("refused", error));
		if ("end" in checked) return checked;

		const { problems, spec, cost } = checked;
		if (problems[0]) return endWith("refused", new AlthingError(problems[0].code, problems[0].message));
		if (!isAffordable(job, cost!, MAX_ROUNDS)) return { end: "planned", reason: "too costly" };

		const { id, singleOrganization } = await submitter.call("job.submit", { spec: spec! });
		const nodes = singleOrganization ? [submitter] : this.#fleet.nodes;
		await Promise.all(nodes.map((node) => followToEnd(node, id)));

		const [outcome] = await Promise.all(nodes.map((node) => checkEnd(node, id)));
		if (outcome!.end === "completed") await this.#report(id);
		return outcome!;
	}

	/** Returns the differences between what the nodes have released and what they have charged. */
	async auditBudgets(): Promise<object[]> {
		const audits = await Promise.all(this.#fleet.nodes.map((node) => node.call("budget.audit", {})));
		return audits.flatMap(({ differences }) => differences);
	}

	async #register(table: Table): Promise<void> {
		const name = nameOf(table);
		if (this.#datasets.has(name)) return;

		const adding = this.#fleet.nodes.map(async ({ directory, client }, site) => {
			const path = join(directory, `${name}.csv`);
			await writeFile(path, csvAt(table, site));
			await addDataset(client, {
				name,
				path,
				description: schemaAt(table, site),
				accept: true,
				stream: table.isStreamed,
			});
		});
		await Promise.all(adding);
		this.#datasets.add(name);
	}

	/** Returns the job file with this federation's members and model. */
	async #fillIn({ file }: GeneratedJob): Promise<string> {
		const text = this.#fleet.nodes.reduce(
			(filled, { peer }, site) => filled.replaceAll(PEERS[site]!, peer),
			JSON.stringify(file),
		);
		if (!text.includes(MODEL.job)) return text;

		const model = await this.#train(file.data);
		return text.replaceAll(MODEL.job, model.job).replaceAll(MODEL.hash, model.hash);
	}

	/** Trains a model on the columns of an evaluation. If they are refused, so is the evaluation. */
	async #train(data: unknown): Promise<typeof MODEL> {
		const submitter = this.#fleet.node(0);
		const model = { kind: "multilayer_perceptron", hidden: [2] };
		const file = JSON.stringify({ data, model, training: { rounds: 1 }, privacy: { mechanism: "none" } });
		const { spec } = await submitter.call("job.check", { file });
		if (spec === undefined) return MODEL;

		const { id } = await submitter.call("job.submit", { spec });
		await Promise.all(this.#fleet.nodes.map((node) => followToEnd(node, id)));
		return { job: id, hash: await submitter.modelHash(id) };
	}

	async #report(job: string): Promise<void> {
		// Not every job has a model, and not every model has this format.
		await this.#fleet
			.node(0)
			.call("model.export", { job, format: "onnx" })
			.catch((error) => endWith("refused", error));

		for (const format of this.#formats) {
			const text = atob((await this.#fleet.node(0).call("job.report", { job, format })).base64);
			if (format === "pdf") assert.match(text, /^%PDF/);
			else if (format === "docx") assert.match(text, /^PK/);
			else requireReadable(`The ${format} report`, text);
		}
	}
}

/**
 * Approves the job if the node asks for it. All members are up, so the job's only cause to wait is that it has failed
 * at another, whose error is checked there.
 */
async function followToEnd(node: FleetNode, job: string): Promise<void> {
	const findEnd = () => node.eventsOf("job.state", job).find(({ data }) => isEnd(data.state as JobState));
	const findLack = () =>
		node.eventsOf("job.state", job).find(({ data }) => /The job has failed at/.test(`${data.reason}`));
	try {
		await node.until(
			"the job's end",
			() => findEnd() ?? findLack() ?? node.eventsOf("job.approval_wanted", job)[0],
		);
		// Another member's refusal may have ended the job.
		if (!findEnd()) await node.call("job.approve", { job }).catch((error) => endWith("refused", error));
		await node.until("the job's end", () => findEnd() ?? findLack());
		if (!findEnd()) await node.call("job.abort", { job }).catch((error) => endWith("refused", error));
	} catch (cause) {
		const { state, round, reason, now } = await node.call("job.status", { job });
		await node.call("job.abort", { job });
		throw new Error(`The job is still ${state} in round ${round}: ${reason ?? now?.message}`, { cause });
	}
}

async function checkEnd(node: FleetNode, job: string): Promise<Outcome> {
	const detail = await node.call("job.show", { job });
	const { state, reason = "", dataset } = detail;
	requireReadable("The job", reason + jobResultText(detail, { colors: { bold: String } }));
	assert.deepEqual(node.eventsOf("job.fault", job), [], "An honest member was accused");
	if (state === "completed") return { end: "completed" };

	assert.notEqual(reason, "", `The job is ${state} without a reason`);
	const { entries } = await node.call("audit.entries", { job });
	const [code = state] = entries.flatMap(({ type, facts }) =>
		type === "job.ended" ? ((facts as { code?: string }).code ?? []) : [],
	);
	if (state !== "rejected") return endWith("failed", new AlthingError(code, reason));

	const { budgets } = await node.call("budget.show", { dataset });
	assert(!budgets[0]!.charges.some((charge) => charge.job === job), "A refused job was charged");
	return endWith("refused", new AlthingError(code, reason));
}
