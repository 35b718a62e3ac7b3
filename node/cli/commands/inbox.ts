/** `althing inbox`: shows the requests that need this organization's decision. */

import type { Command } from "commander";
import { AlthingError, hasCode } from "#crypto/error.ts";
import type { KeyReport } from "#src/techniques/psi/report/schema.ts";
import type { InboxDetail, InboxForecast, InboxItem, LocalTrial } from "../../api/operations/inbox.ts";
import type { RpcClient } from "../../rpc/client.ts";
import {
	idNamed,
	isTooShortForId,
	isWholeId,
	looksLikeId,
	namedJobs,
	requireNameOrId,
} from "../common/names.ts";
import type { Output } from "../common/output.ts";
import { confirmOnTerminal } from "../common/prompt.ts";
import type { Bind, Session } from "../common/session.ts";
import { fields, printable, shortId, table, timeText } from "../common/text.ts";
import { Awaited, waitFor, waitOption } from "../common/waiting.ts";
import { fetchKeyReport, keyReportText } from "../data/keyReport.ts";
import { namedRequests } from "../federation/requestNames.ts";
import { codeText } from "../jobs/codeText.ts";
import { costText, disclosureBlocks } from "../jobs/disclosureText.ts";
import { forecastText } from "../jobs/forecastText.ts";
import { jobText } from "../jobs/jobText.ts";
import { columnBlocks } from "../jobs/requestColumns.ts";
import { differencesText } from "../operations/reviewText.ts";

/** The commands that approve and reject each kind of request. */
const COMMANDS: Readonly<Record<InboxItem["kind"], readonly [string, string]>> = {
	job: ["job approve", "job reject"],
	continuation: ["job continue", "job abort"],
	charter: ["federation approve", "federation reject"],
	opening: ["decryption approve", "decryption reject"],
	code: ["trainer approve", "trainer reject"],
};

const JOB_CHECK_SECONDS = 30;
const UNCHECKED: LocalTrial = {
	state: "running",
	summary:
		"The node is still checking this job, so the result of the trial run on your records is not available yet.",
	findings: [],
};

/** The parts of a request that are shown only if asked for. */
interface Shown {
	readonly files?: boolean;
	readonly full?: boolean;
}

export function registerInbox(program: Command, bind: Bind): void {
	bind<Shown & { forecast?: boolean; wait?: number }>(
		program
			.command("inbox [request]")
			.description("list requests that need this organization's decision, or show one by its name or ID")
			.addOption(waitOption("the named request, or any request, to arrive"))
			.option(
				"--full",
				"show the full statement of what a job reveals, its details and the members' decisions",
			)
			.option("--files", "show the submitted code in full instead of as a diff")
			.option("--forecast", "include a training job's expected accuracy, simulated without your records"),
		async (session, [text], options) => {
			const { client, out } = session;
			const rpc = await client();
			if (text === undefined) {
				const listed = await waitFor(out, options.wait, async () => {
					const found = await rpc.call("inbox.list", {});
					return found.requests.length > 0 || options.wait === undefined
						? found
						: new Awaited("a request from a member");
				});
				out.result(listed, ({ requests }) => listText(requests, out));
				return;
			}
			const detail = await waitFor(out, options.wait, () => requestNamed(rpc, text, out));
			const expected = options.forecast ? await rpc.call("inbox.forecast", { request: detail.id }) : {};
			const keys = detail.kind === "job" ? await fetchKeyReport(session, { job: detail.id }) : undefined;
			out.result({ ...detail, ...expected, keys }, (shown) => requestText(shown, out, options));
		},
	);
}

/**
 * Shows requests that are about to be approved by name, and asks on a terminal. The requester chose that name, so it
 * does not prove that anybody has read the request.
 * @param otherwise describes a request that is not in the inbox
 * @throws AlthingError `usage.cancelled`
 */
export async function reviewRequests(
	{ client, out }: Session,
	ids: readonly string[],
	yes: boolean | undefined,
	otherwise: (id: string) => Promise<string>,
): Promise<void> {
	if (ids.length === 0) return;
	const rpc = await client();
	for (const id of ids) {
		const detail = await waitingRequest(rpc, id);
		const isListed = !(detail instanceof Awaited);
		const text = isListed
			? requestText({ ...detail, keys: undefined }, out, { isBeingApproved: true })
			: await otherwise(id);
		out.alwaysNote(`${text}\n`);
	}
	if (!yes) await confirmOnTerminal(out, "Approve?");
}

/** As {@link reviewRequests}. */
export async function reviewJob(session: Session, job: string, yes: boolean | undefined): Promise<void> {
	const rpc = await session.client();
	await checkedRequest(rpc, job);
	await reviewRequests(session, [job], yes, async () =>
		jobText(await rpc.call("job.show", { job }), session.out),
	);
}

/**
 * Shows the local trial of a job that is about to be approved by its ID, and asks on a terminal unless it is clear. The
 * validation of a stored model is shown in full, because its trial cannot tell that the model was trained on the records.
 * @throws AlthingError `usage.cancelled`
 */
export async function reviewTrial(session: Session, job: string, yes: boolean | undefined): Promise<void> {
	const { client, out } = session;
	const rpc = await client();
	const { id, decision } = await rpc.call("job.status", { job });
	if (decision !== "pending") return;
	const { spec, promise } = await rpc.call("job.show", { job: id });
	if (spec.predictions !== undefined) return reviewJob(session, id, yes);
	if (promise !== undefined) return;

	const request = await checkedRequest(rpc, id);
	const trial = request instanceof Awaited ? UNCHECKED : request?.trial;
	if (trial === undefined) return;
	out.alwaysNote(trialText(trial, out));
	if (trial.state !== "clear" && !yes) await confirmOnTerminal(out, "Approve?");
}

/** A job that has just arrived enters the inbox only after the node has checked it. Undefined if it is decided. */
async function checkedRequest(rpc: RpcClient, job: string): Promise<InboxDetail | Awaited | undefined> {
	return await waitFor({ note: () => undefined }, JOB_CHECK_SECONDS, async () => {
		const { decision, now } = await rpc.call("job.status", { job });
		return decision === "pending" && now !== undefined ? waitingRequest(rpc, job) : undefined;
	}).catch((error) => {
		if (!hasCode(error, "cli.wait_timeout")) throw error;
		return new Awaited("the node to check the job");
	});
}

function trialText({ state, summary, findings, withheld }: LocalTrial, { colors }: Output): string {
	const lines = findings.map((finding) => `  - ${printable(finding)}`);
	if (withheld)
		lines.push(
			`To approve only the other analyses, add --without ${withheld.map((index) => index + 1).join()} to \`althing job approve\`.`,
		);
	return [state === "clear" ? printable(summary) : colors.bold(printable(summary)), ...lines].join("\n");
}

async function requestNamed(rpc: RpcClient, text: string, out: Output): Promise<InboxDetail | Awaited> {
	if (isWholeId(text)) return waitingRequest(rpc, text);
	const { requests } = await rpc.call("inbox.list", {});
	const hasCharter = requests.some(({ kind }) => kind === "charter");
	const ofCharter = hasCharter ? namedRequests(await rpc.call("federation.show", {})) : [];
	const candidates = [...(await namedJobs(rpc)), ...ofCharter];
	requireNameOrId(candidates, text);
	if (looksLikeId(text)) return waitingRequest(rpc, text);

	const named = candidates.filter(({ name }) => name === text);
	const open = idNamed(
		named.filter(({ id }) => requests.some((request) => request.id === id)),
		text,
	);
	if (open !== undefined && named.length > 1)
		out.alwaysNote(`${named.length} requests were named ${text}. Using the only open one: ${shortId(open)}`);
	return waitingRequest(rpc, open ?? named[0]?.id ?? text, text);
}

async function waitingRequest(
	rpc: RpcClient,
	request: string,
	name = request,
): Promise<InboxDetail | Awaited> {
	const awaited = `a member to send the request ${name}`;
	if (isTooShortForId(request)) {
		const message = `no request ${request} is waiting for this organization; \`althing inbox\` lists them`;
		return new Awaited(awaited, new AlthingError("inbox.not_found", message, { request }));
	}

	try {
		return await rpc.call("inbox.show", { request });
	} catch (error) {
		if (!hasCode(error, "inbox.not_found")) throw error;
		return new Awaited(awaited, error as AlthingError);
	}
}

function listText(requests: readonly InboxItem[], out: Output): string {
	return table(
		["REQUEST", "KIND", "TITLE", "REQUESTED BY", "SINCE", "ABOUT"],
		requests.map(({ id, kind, title, askedBy, askedAt, expiresAt, summary }) => [
			shortId(id),
			kind,
			title,
			askedBy,
			askedAt && timeText(askedAt),
			expiresAt === undefined ? summary : `${summary}; expires ${timeText(expiresAt)}`,
		]),
		"No requests need a decision.",
		out.colors.bold,
	);
}

/** A job shows its brief, and its full statement only on request. Warnings go last, where no long text can hide them. */
function requestText(
	request: InboxDetail & InboxForecast & { readonly keys: KeyReport | undefined },
	out: Output,
	{ files = false, full = false, isBeingApproved = false }: Shown & { isBeingApproved?: boolean },
): string {
	const { id, kind, brief, stated, refusal, forecast, noForecast, warnings } = request;
	const [approve, refuse] = COMMANDS[kind];
	const newCode = kind === "job" && request.code?.request ? ` --code ${shortId(request.code.request)}` : "";
	const isFull = full || brief === undefined;
	const approval: [string, string] =
		refusal === undefined
			? ["Approve", `althing ${approve} ${shortId(id)}${newCode}${request.needsFile ? " --file FILE" : ""}`]
			: ["Cannot be approved", refusal];
	const rejection: [string, string] = [
		"Refuse",
		`althing ${refuse} ${shortId(id)}${kind === "code" ? "" : " --reason TEXT"}`,
	];
	const staysInInbox = !isBeingApproved || refusal !== undefined;
	const statement = staysInInbox ? `althing inbox ${shortId(id)} --full` : `althing job show ${shortId(id)}`;
	const commands = [
		...(staysInInbox ? [approval, rejection] : []),
		...(isFull ? [] : [["Full statement", statement] as const]),
	];
	return [
		out.colors.bold(printable(request.title)),
		brief && factsText(brief),
		...columnBlocks(request, out, isFull),
		request.differences && differencesText(request.differences, out),
		...(isFull ? statementBlocks(request, out, isBeingApproved) : []),
		stated.length > 0 && `Dataset declarations:\n${factsText(stated)}`,
		request.keys && keyReportText(request.keys),
		forecast && forecastText(forecast),
		noForecast && `No forecast: ${printable(noForecast)}`,
		request.code && codeText(request.code, out, files),
		request.trial && trialText(request.trial, out),
		fields(warnings.map((warning) => ["Warning", warning])),
		fields(commands),
	]
		.filter(Boolean)
		.join("\n\n");
}

/** Quotes the requester's words as JSON does, so that they cannot end their own quotation. */
function factsText(facts: NonNullable<InboxDetail["brief"]>): string {
	return fields(facts.map(({ name, text, isQuoted }) => [name, isQuoted ? JSON.stringify(text) : text]));
}

function statementBlocks(request: InboxDetail, out: Output, isBeingApproved: boolean): string[] {
	const { askedBy, askedAt, budget } = request;
	const decisions = request.decisions
		.filter(({ self }) => !(self && isBeingApproved))
		.map(({ organization, self, decision, reason }) => [
			self ? `${organization} (you)` : organization,
			decision,
			reason,
		]);
	return [
		...disclosureBlocks(request.disclosure, out),
		factsText([
			{ name: "Requested by", text: askedAt === undefined ? askedBy : `${askedBy}, ${timeText(askedAt)}` },
			...request.facts,
			...(budget === undefined ? [] : [{ name: "Cost here", text: costText(budget) }]),
		]),
		table(["ORGANIZATION", "DECISION", "REASON"], decisions, "", out.colors.bold),
	];
}
