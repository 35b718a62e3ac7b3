/** Resolves the names that people give in place of the ids of jobs and requests. */

import type { Command } from "commander";
import { AlthingError, hasCode } from "#crypto/error.ts";
import { isEnd } from "../../api/jobs/jobEnds.ts";
import type { JobSummary } from "../../api/jobs/jobs.ts";
import type { RpcClient } from "../../rpc/client.ts";
import { formatCorrectedCommand } from "./commandLine.ts";
import type { Output } from "./output.ts";
import type { Bind, Session } from "./session.ts";
import { shortId, timeText } from "./text.ts";
import { Awaited, waitFor, waitOption } from "./waiting.ts";

export interface Named {
	readonly id: string;
	readonly name: string;
	/** What distinguishes it from a namesake. */
	readonly about: string;
	/** Of a job or a model. */
	readonly createdAt?: string;
	readonly job?: Pick<JobSummary, "state" | "decision">;
}

/** What a command does with a job, which decides which one it means if several have the name. */
type Use = "decide" | "steer" | "read";

/** By the last word of a command. Any other command refuses a name that several jobs have. */
const USES: Readonly<Record<string, Use>> = {
	...{
		approve: "decide",
		grant: "decide",
		file: "decide",
		reject: "decide",
		abort: "steer",
		continue: "steer",
		resume: "steer",
	},
	...{ show: "read", status: "read", watch: "read", report: "read", keys: "read" },
	...{ export: "read", predict: "read", inputs: "read", evaluate: "read" },
};

const MAX_LISTED = 10;
/** The node refuses a shorter prefix of a job's id. */
const SHORTEST_ID = 4;

/** Other members choose names, so a text that could be an id is never taken for a name. */
export function looksLikeId(text: string): boolean {
	return /^[0-9a-f]{4,}$|^[0-9a-f]{12}/.test(text);
}

/** Whether the node would refuse a text as an id. An unknown name that is so short must not be passed on. */
export function isTooShortForId(text: string): boolean {
	return text.length < SHORTEST_ID;
}

/** No name competes with a whole id, so that a member cannot block it by naming something after it. */
export function isWholeId(text: string): boolean {
	return /^[0-9a-f]{32}/.test(text);
}

/**
 * Returns the id of the only candidate with a name or id, or undefined if there is none.
 * @throws AlthingError `usage.ambiguous_name`
 */
export function idNamed(candidates: readonly Named[], text: string): string | undefined {
	requireNameOrId(candidates, text);
	const found = candidates.filter(({ id, name }) =>
		looksLikeId(text) ? id.startsWith(text) : name === text,
	);
	if (found.length > 1) throw ambiguous(`"${text}" is ambiguous.`, found, shortId);
	return found[0]?.id;
}

/**
 * As {@link idNamed}, but chooses among jobs of one name, and says which. To read, it takes the newest. Otherwise it
 * takes the only one that the command can apply to.
 * @param mayWait whether to return undefined while all jobs of that name have ended, since a new one may arrive
 */
function idChosen(
	candidates: readonly Named[],
	text: string,
	{ use, out, mayWait }: { readonly use: Use | undefined; readonly out: Output; readonly mayWait: boolean },
): string | undefined {
	const named = candidates.filter(({ name }) => name === text);
	if (use === undefined || looksLikeId(text)) return idNamed(candidates, text);
	if (use === "decide" && mayWait && named.every(hasEnded)) return undefined;
	if (named.length < 2) return named[0]?.id;

	const [chosen, another] = use === "read" ? [newestOf(named)] : named.filter(APPLIES[use]);
	if (chosen === undefined) {
		const wanted = use === "decide" ? "waiting for this organization's decision" : "open on this node";
		throw ambiguous(`No job named "${text}" is ${wanted}.`, named, shortId);
	}
	if (another !== undefined) return idNamed(candidates, text);
	// A submitter could swap a job for a namesake after its review.
	if (use === "decide" && named.some((one) => hasEnded(one) && one.job?.decision === "pending"))
		throw refuseReplacement(chosen, named);

	const which = use === "read" ? "newest" : "only open one";
	out.alwaysNote(
		`${named.length} jobs are named ${text}. Using the ${which}: ${shortId(chosen.id)}  ${chosen.about}`,
	);
	return chosen.id;
}

function refuseReplacement({ id, name }: Named, named: readonly Named[]): AlthingError {
	const args = process.argv.slice(2);
	const verb = args.findIndex((arg) => USES[arg] === "decide");
	const place = args.findIndex((arg, index) => index > verb && arg === name);
	const command = formatCorrectedCommand(args.map((arg, index) => (index === place ? shortId(id) : arg)));
	return new AlthingError(
		"usage.ambiguous_name",
		`Another job named "${name}" ended before this organization decided on it, so the open one may not be the one that you reviewed. Name it by its ID:\n\n  ${command}\n\nTo read its request first, run \`althing inbox ${shortId(id)}\`.`,
		{ ids: named.map((one) => one.id) },
	);
}

const APPLIES: Readonly<Record<Exclude<Use, "read">, (named: Named) => boolean>> = {
	decide: (named) => !hasEnded(named) && (named.job?.decision ?? "pending") === "pending",
	// A failed job can be resumed.
	steer: (named) => !hasEnded(named) || named.job?.state === "failed",
};

function hasEnded({ job }: Named): boolean {
	return job !== undefined && isEnd(job.state);
}

function newestOf(named: readonly Named[]): Named {
	return named.reduce((newest, one) =>
		Date.parse(one.createdAt!) > Date.parse(newest.createdAt!) ? one : newest,
	);
}

/**
 * Refuses a text that is one candidate's name and would be read as the start of another's id.
 * @throws AlthingError `usage.ambiguous_name`
 */
export function requireNameOrId(candidates: readonly Named[], text: string): void {
	if (!looksLikeId(text) || isWholeId(text)) return;
	const byId = candidates.filter(({ id }) => id.startsWith(text));
	const byName = candidates.filter(({ id, name }) => name === text && !id.startsWith(text));
	if (byId.length === 0 || byName.length === 0) return;

	const meanings = [
		...byId,
		...byName.map((named) => ({ ...named, about: `named ${text}, ${named.about}` })),
	];
	// A short id could be the very text that is refused.
	throw ambiguous(`"${text}" is both a name and the start of another ID.`, meanings, (id) => id);
}

function ambiguous(problem: string, found: readonly Named[], idText: (id: string) => string): AlthingError {
	const choices = found.slice(0, MAX_LISTED).map(({ id, about }) => `\n  ${idText(id)}  ${about}`);
	const more = found.length > MAX_LISTED ? `\n  and ${found.length - MAX_LISTED} more` : "";
	return new AlthingError(
		"usage.ambiguous_name",
		`${problem} Use one of these IDs:${choices.join("")}${more}`,
		{
			ids: found.map(({ id }) => id),
		},
	);
}

/** Includes jobs that have ended, so that a job that replaces a namesake does not pass unnoticed. */
export async function namedJobs(node: RpcClient): Promise<Named[]> {
	const { jobs } = await node.call("job.list", {}).catch(orNothing({ jobs: [] }));
	const trainings = new Set(
		jobs.flatMap(({ technique, name, dataset }) =>
			technique === "federated_learning" ? `${name} ${dataset}` : [],
		),
	);
	return jobs.map(({ id, name, dataset, technique, state, decision, createdAt }) => ({
		id,
		// A completed measurement hands its name on to the training that follows it.
		name: technique === "query" && state === "completed" && trainings.has(`${name} ${dataset}`) ? "" : name,
		createdAt,
		job: { state, decision },
		about: `${technique}, ${state}, submitted ${timeText(createdAt)}`,
	}));
}

export async function namedModels(node: RpcClient): Promise<Named[]> {
	const { models } = await node.call("model.list", {}).catch(orNothing({ models: [] }));
	// A study is listed once for each fit. It does not take its name from a trained model.
	const trained = new Set(models.flatMap(({ name, analysis }) => (analysis === undefined ? name : [])));
	const listed = models.filter(({ name, analysis }) => analysis === undefined || !trained.has(name));
	return [...new Map(listed.map((one) => [one.job, one])).values()].map(({ job, name, createdAt }) => ({
		id: job,
		name,
		createdAt,
		about: `model of ${timeText(createdAt)}`,
	}));
}

/** A caller who can list nothing has no names. The command itself then says what is wrong. */
function orNothing<Empty>(empty: Empty): (error: unknown) => Empty {
	return (error) => {
		if (hasCode(error, "federation.not_member") || hasCode(error, "rpc.forbidden")) return empty;
		throw error;
	};
}

/**
 * Returns a `bind` whose commands accept a job's name as their first argument `<job>` and as `--job`. Handlers get the id,
 * and with `canWait` the option `isNamed` if it was resolved from a name.
 * @param options.option the option that names the job in place of `--job`
 * @param options.canWait adds `--wait`, for a job that has yet to reach this node
 */
export function takingJobNames(
	bind: Bind,
	{ list = namedJobs, canWait = false, option = "job" as "job" | "like" } = {},
): Bind {
	return <Options extends object>(command: Command, handler: Parameters<typeof bind<Options>>[1]) => {
		const isFirst = command.registeredArguments[0]?.name() === "job";
		if (isFirst && canWait) command.addOption(waitOption("the job to arrive"));

		bind<Options & { job?: string; like?: string; wait?: number }>(
			command,
			async (session, args, options) => {
				const text = isFirst ? args[0] : options[option];
				const timeoutSeconds = isFirst && canWait ? options.wait : undefined;
				if (text === undefined) return handler(session, args, options);

				const job = await jobIdOf(session, text, { list, use: USES[command.name()], timeoutSeconds });
				if (!isFirst) return handler(session, args, { ...options, [option]: job });
				const isNamed = canWait && job !== text && !looksLikeId(text);
				return handler(session, args.with(0, job), isNamed ? { ...options, isNamed } : options);
			},
		);
	};
}

/**
 * Returns the id of the job that a text names. An id, or the start of one, is returned as it is.
 * @param how.timeoutSeconds how long to wait for a job that has yet to reach this node
 * @throws AlthingError `job.not_found`, `usage.ambiguous_name`
 */
export async function jobIdOf(
	{ client, out }: Pick<Session, "client" | "out">,
	text: string,
	how: {
		readonly list: typeof namedJobs;
		readonly use?: Use | undefined;
		readonly timeoutSeconds?: number | undefined;
	},
): Promise<string> {
	const { list, use, timeoutSeconds } = how;
	const mayWait = timeoutSeconds !== undefined;
	if (looksLikeId(text) && !mayWait) {
		if (!isWholeId(text)) requireNameOrId(await list(await client()), text);
		return text;
	}

	const node = await client();
	return waitFor(out, timeoutSeconds, async () => {
		const candidates = await list(node);
		const id = idChosen(candidates, text, { use, out, mayWait });
		// The node knows more ids than it lists, and explains the absence of others.
		if (id !== undefined || (!mayWait && !isTooShortForId(text))) return id ?? text;
		// A short name cannot be passed on, but the id of its job can.
		const unlisted =
			list === namedJobs || mayWait
				? undefined
				: idChosen(await namedJobs(node), text, { use, out, mayWait });
		if (unlisted !== undefined) return unlisted;

		return new Awaited(describeAwaitedJob(candidates, text), createJobNotFound(text));
	});
}

/** Completes "Waiting for". */
function describeAwaitedJob(candidates: readonly Named[], text: string): string {
	if (looksLikeId(text)) return `a job whose ID starts with ${text}`;
	// An open job with this name would have been chosen.
	const ended = candidates.filter(({ name }) => name === text);
	if (ended.length === 0) return `a member to propose the job ${text}`;
	const { id, about } = newestOf(ended);
	return `a new job named ${text}, because the last one has ended (${shortId(id)}: ${about})`;
}

export function createJobNotFound(text: string): AlthingError {
	return new AlthingError("job.not_found", `There is no job ${text}. List jobs with \`althing job ls\`.`, {
		job: text,
	});
}
