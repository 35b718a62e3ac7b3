/** Collects what a release's nodes answer about their stored data, while each runs alone. */
import { basename } from "node:path";
import type { ReleasedOrganizations } from "#test/released/organizations.ts";
import { until } from "#testnet/deadline.ts";

const COMMANDS = [
	"approval ls",
	"audit verify",
	"budget audit",
	"budget report",
	"budget tree",
	"data ls",
	"federation rules",
	"federation show",
	"job ls",
	"keys show",
	"model ls",
	"token ls",
];

/** The fields that a later release may reword, rearrange or extend. Each pattern is tested against `COMMAND .PATH`. */
const PROSE = [
	/\.(card|caution|decidedBy|disclosure|explanation|message|nextStep|notes|notices|notProtected|now)$/,
	/\.(presentation|progress|protection|reason|remedy|submittedBy|summary|techniqueTitle|unfinishedWarning|withheld)$/,
	/\.(answer|coverage)\.warnings$/,
	/^model show \S+ \.formats$/,
];
/** Each start adds to the audit log. */
const LOG_SIZES = /^audit verify \.(size|checkpoints)$/;
/** A node may derive an unfinished job's last round from its journal after its start, and then these fields differ. */
const ROUND_STATISTICS = /\.(bytesReceived|bytesSent|createdAt|finishedAt|seconds)$/;

/** The inputs for which the predictions of every model are recorded. */
const ROWS = [
	{ age: 35, sex: "female" },
	{ age: 80, sex: "male" },
];

export interface Predictions {
	readonly rows: typeof ROWS;
	/** By the model's ID. */
	readonly outputs: Readonly<Record<string, readonly (readonly number[])[]>>;
}

/**
 * Returns the part of a command's answer that every later release must repeat on any machine.
 * @param interrupted the ID of the unfinished job
 */
export function keepLasting(command: string, answer: unknown, interrupted: string): unknown {
	function visit(value: unknown, path: string, isUnfinished: boolean): unknown {
		if (Array.isArray(value)) return value.map((one) => visit(one, path, isUnfinished));
		if (typeof value === "string" && path.endsWith(".path")) return basename(value);
		if (typeof value !== "object" || value === null) return value;

		const { id, job } = value as { id?: unknown; job?: unknown };
		const isInside = isUnfinished || [id, job].includes(interrupted);
		const omitted = [...PROSE, LOG_SIZES, ...(isInside ? [ROUND_STATISTICS] : [])];
		return Object.fromEntries(
			Object.entries(value)
				.filter(([key]) => !omitted.some((pattern) => pattern.test(`${path}.${key}`)))
				.map(([key, one]) => [key, visit(one, `${path}.${key}`, isInside)]),
		);
	}
	return visit(answer, `${command} `, false);
}

/** Waits until a node has resumed its unfinished job and found that it cannot continue alone. Returns the job's ID. */
export async function waitForInterrupted(
	organizations: ReleasedOrganizations,
	slug: string,
): Promise<string> {
	const client = await organizations.client(slug);
	const limits = {
		what: `a waiting job at ${slug}`,
		timeoutMs: 300_000,
		signal: new AbortController().signal,
	};
	return until(
		async () => (await client.call("job.list", {})).jobs.find(({ state }) => state === "waiting")?.id,
		limits,
	);
}

/** @returns the answers by organization and command */
export async function collectAnswers(organizations: ReleasedOrganizations): Promise<Record<string, object>> {
	const answers: Record<string, Record<string, unknown>> = {};
	for (const slug of organizations.slugs) {
		const interrupted = await waitForInterrupted(organizations, slug);
		const client = await organizations.client(slug);
		const commands = [
			...COMMANDS,
			...(await client.call("data.list", {})).datasets.map(({ name }) => `data show ${name}`),
			...(await client.call("job.list", {})).jobs.map(({ id }) => `job show ${id}`),
			...(await client.call("model.list", {})).models.map(({ id }) => `model show ${id}`),
		];
		answers[slug] = {};
		for (const command of commands)
			answers[slug][command] = keepLasting(command, await organizations.answer(slug, command), interrupted);
	}
	return answers;
}

/** Returns the predictions of each model that an organization stores. */
export async function collectPredictions(
	organizations: ReleasedOrganizations,
	slug: string,
): Promise<Predictions> {
	const client = await organizations.client(slug);
	const outputs: Record<string, Predictions["outputs"][string]> = {};
	for (const { id } of (await client.call("model.list", {})).models)
		outputs[id] = (await client.call("model.predict", { job: id, rows: ROWS })).outputs;
	return { rows: ROWS, outputs };
}
