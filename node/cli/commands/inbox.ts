/** `althing inbox`: shows the requests that need this organization's decision. */

import type { Command } from "commander";
import type { KeyReport } from "../../../src/techniques/psi/report/schema.ts";
import type { InboxDetail, InboxForecast, InboxItem } from "../../api/operations/inbox.ts";
import type { Output } from "../common/output.ts";
import type { Bind } from "../common/session.ts";
import { fields, printable, shortId, table, timeText } from "../common/text.ts";
import { fetchKeyReport, keyReportText } from "../data/keyReport.ts";
import { codeText } from "../jobs/codeText.ts";
import { costText, disclosureBlocks } from "../jobs/disclosureText.ts";
import { forecastText } from "../jobs/forecastText.ts";
import { differencesText } from "../operations/reviewText.ts";

/** The commands that approve and reject each kind of request. */
const COMMANDS: Readonly<Record<InboxItem["kind"], readonly [string, string]>> = {
	job: ["job approve", "job reject"],
	continuation: ["job continue", "job abort"],
	charter: ["federation approve", "federation reject"],
	opening: ["decryption approve", "decryption reject"],
	code: ["trainer approve", "trainer reject"],
};

export function registerInbox(program: Command, bind: Bind): void {
	bind<{ forecast?: boolean; files?: boolean }>(
		program
			.command("inbox [request]")
			.description("list requests that need this organization's decision, or show one in detail")
			.option("--files", "show the request's code in full, instead of its difference")
			.option("--forecast", "include a training job's expected accuracy, simulated without your records"),
		async (session, [request], options) => {
			const { client, out } = session;
			const rpc = await client();
			if (request === undefined) {
				out.result(await rpc.call("inbox.list", {}), ({ requests }) => listText(requests, out));
				return;
			}
			const detail = await rpc.call("inbox.show", { request });
			const expected = options.forecast ? await rpc.call("inbox.forecast", { request }) : {};
			const keys = detail.kind === "job" ? await fetchKeyReport(session, { job: detail.id }) : undefined;
			out.result({ ...detail, ...expected, keys }, (shown) => requestText(shown, out, options.files));
		},
	);
}

function listText(requests: readonly InboxItem[], out: Output): string {
	return table(
		["REQUEST", "KIND", "TITLE", "REQUESTED BY", "SINCE", "ABOUT"],
		requests.map(({ id, kind, title, askedBy, askedAt, summary }) => [
			shortId(id),
			kind,
			title,
			askedBy,
			askedAt && timeText(askedAt),
			summary,
		]),
		"No requests need a decision.",
		out.colors.bold,
	);
}

function requestText(
	request: InboxDetail & InboxForecast & { readonly keys: KeyReport | undefined },
	out: Output,
	showsFiles = false,
): string {
	const { id, kind, askedBy, askedAt, budget, stated, refusal, forecast, noForecast } = request;
	const [approve, refuse] = COMMANDS[kind];
	const newCode = kind === "job" && request.code?.request ? ` --code ${shortId(request.code.request)}` : "";
	const lines = (facts: InboxDetail["facts"]) => facts.map(({ name, text }) => [name, text] as const);
	const decisions = request.decisions.map(({ organization, self, decision, reason }) => [
		self ? `${organization} (you)` : organization,
		decision,
		reason,
	]);
	return [
		out.colors.bold(printable(request.title)),
		...disclosureBlocks(request.disclosure, out),
		request.code && codeText(request.code, out, showsFiles),
		request.differences && differencesText(request.differences, out),
		fields([
			["Requested by", askedAt === undefined ? askedBy : `${askedBy}, ${timeText(askedAt)}`],
			...lines(request.facts),
			...(budget === undefined ? [] : [["Cost here", costText(budget)] as const]),
			...request.warnings.map((warning) => ["Warning", warning] as const),
		]),
		stated.length > 0 && `Dataset declarations:\n${fields(lines(stated))}`,
		request.keys && keyReportText(request.keys),
		forecast && forecastText(forecast),
		noForecast && `No forecast: ${printable(noForecast)}`,
		table(["ORGANIZATION", "DECISION", "REASON"], decisions, "", out.colors.bold),
		fields([
			refusal === undefined
				? ["Approve", `althing ${approve} ${shortId(id)}${newCode}`]
				: ["Cannot be approved", refusal],
			["Refuse", `althing ${refuse} ${shortId(id)}${kind === "code" ? "" : " --reason TEXT"}`],
		]),
	]
		.filter(Boolean)
		.join("\n\n");
}
