/** `althing federation`: creates a federation and manages its membership. */
import type { Command } from "commander";
import { AlthingError } from "../../../crypto/error.ts";
import type { FederationView, JoinOutcome, PendingRequest } from "../../api/federation/membership.ts";
import { AWAITED_BY_KEY } from "../../federation/awaitedByKey.ts";
import { parseInteger } from "../common/arguments.ts";
import type { Output } from "../common/output.ts";
import type { Bind } from "../common/session.ts";
import { fields, printable, shortId, shortPeer, table, timeText } from "../common/text.ts";
import { reviewText } from "../operations/reviewText.ts";
import { registerFederationRules } from "./federationRules.ts";

export function registerFederation(program: Command, bind: Bind): void {
	const federation = program.command("federation").description("create, join and govern a federation");

	bind<{ rules?: string; twoMembers?: boolean }>(
		federation
			.command("create <name>")
			.description("create a federation with this node as its first member")
			.option("--rules <file>", "YAML file with charter rules, such as the minimum cohort and privacy floor")
			.option(
				"--two-members",
				"let two organizations train, query and run studies; each learns the other's totals",
			),
		async ({ client, out }, [name = ""], options) => {
			const file = options.rules === undefined ? {} : await readObject(options.rules);
			const rules = options.twoMembers ? { ...file, minimumCohort: 2, sumsOfTwo: true } : file;
			const view = await (await client()).call("federation.create", { name, rules });
			out.result(view, (value) => federationText(value, out));
		},
	);

	bind<{ expiresInHours: number }>(
		federation
			.command("invite <organization>")
			.description("issue a single-use invitation ticket")
			.option("--expires-in-hours <hours>", "hours until it expires", parseInteger, 72),
		async ({ client, out }, [organization = ""], { expiresInHours }) => {
			const invitation = await (await client()).call("federation.invite", { organization, expiresInHours });
			out.result(invitation, ({ ticket }) => ticket);
			out.note(
				`Send this ticket to ${organization} over a private channel. It works once, until ${invitation.expiresAt}.`,
			);
		},
	);

	bind<{ ticketFile?: string; declaration?: string; wait: number; holdJobs?: boolean }>(
		federation
			.command("join [ticket]")
			.description("request admission with an invitation ticket")
			.option("--ticket-file <file>", "read the ticket from a file, or from standard input with -")
			.option(
				"--declaration <file>",
				"YAML file with this organization's declaration about itself and its data",
			)
			.option(
				"--hold-jobs",
				"accept no job by policy until the charter is confirmed; always so at a terminal",
			)
			.option(
				"--wait <seconds>",
				"fail unless a member receives the request in this time, at most 50; with 0, return without checking",
				parseInteger,
				20,
			),
		async ({ client, out }, [given], options) => {
			const { readInput } = await import("../common/inputFile.ts");
			const ticket = options.ticketFile === undefined ? given : (await readInput(options.ticketFile)).trim();
			if (ticket === undefined) {
				throw new AlthingError(
					"usage.missing_ticket",
					"Pass the ticket as an argument or with --ticket-file FILE.",
					{},
				);
			}
			const declaration = options.declaration === undefined ? {} : await readObject(options.declaration);
			const { HOW_TO_CONFIRM } = await import("../../federation/confirmation.ts");
			// A script from before `confirm` would wait for ever.
			const holdJobs = options.holdJobs ?? (!out.json && process.stdout.isTTY);
			const params = { ticket, declaration, waitSeconds: options.wait, ...(holdJobs && { holdJobs }) };
			out.result(await (await client()).call("federation.join", params), joinText);
			out.note(
				`Once admitted, confirm the charter, unless your inviter is the only other member. ${HOW_TO_CONFIRM}`,
			);
		},
	);

	bind(
		federation
			.command("confirm <hash>")
			.description("confirm the charter after joining, with the charter hash that other members report"),
		async ({ client, out }, [charterHash = ""]) => {
			const view = await (await client()).call("federation.confirm", { charterHash });
			out.result(
				view,
				() => "Confirmed. This node has the same charter as every member that reported this hash.",
			);
		},
	);

	bind(
		federation.command("pending").description("list requests that are waiting for approval"),
		async ({ client, out }) => {
			const answer = await (await client()).call("federation.pending", {});
			out.result(answer, ({ pending }) => pendingText(pending, out));
		},
	);

	bind(
		federation
			.command("approve <request...>")
			.description("approve pending requests; requests approved together share one charter version"),
		async ({ client, out }, requestIds) => {
			const node = await client();
			for (const requestId of requestIds)
				out.line(await node.call("federation.approve", { requestId }), decisionText);
		},
	);

	bind<{ reason?: string }>(
		federation
			.command("reject <request>")
			.description("reject a pending request")
			.option("--reason <text>", "reason to record in the audit log"),
		async ({ client, out }, [requestId = ""], { reason }) => {
			out.result(await (await client()).call("federation.reject", { requestId, reason }), decisionText);
		},
	);

	bind(
		federation.command("show").description("show the charter, members, quorum and fault tolerance"),
		async ({ client, out }) => {
			const view = await (await client()).call("federation.show", {});
			out.result(view, (value) => federationText(value, out));
		},
	);

	registerFederationRules(federation, bind);

	bind<{ output: string; charterVersion?: number; force?: boolean }>(
		federation
			.command("export")
			.description("export the charter with the federation's signature, for others to verify")
			.option("--output <directory>", "output directory", ".")
			.option("--charter-version <number>", "export an earlier version", parseInteger)
			.option("--force", "overwrite existing files"),
		async ({ client, out }, _, { output, charterVersion, force }) => {
			const { exportCharter } = await import("../operations/charterExport.ts");
			const written = await exportCharter(await client(), {
				version: charterVersion,
				directory: output,
				replace: force === true,
			});
			out.result(written, ({ paths, signed }) =>
				[...paths, ...(signed ? [] : ["The federation has not signed this version yet."])].join("\n"),
			);
		},
	);

	bind(federation.command("leave").description("leave the federation"), async ({ client, out }) => {
		const left = await (await client()).call("federation.leave", {});
		out.result(left, ({ requestId }) => `Asked to leave; request ${requestId}.`);
	});

	bind<{ reason: string }>(
		federation
			.command("expel <peer>")
			.description("propose expelling a member, by name, peer ID or short ID; requires a quorum's approval")
			.requiredOption("--reason <text>", "reason to send to the other members"),
		async ({ client, out }, [peer = ""], { reason }) => {
			const proposed = await (await client()).call("federation.expel", { peer, reason });
			out.result(
				proposed,
				({ requestId }) => `Proposed. Request ${requestId} is waiting for the members' approval.`,
			);
		},
	);
}

async function readObject(path: string): Promise<Record<string, unknown>> {
	const { readObjectFile } = await import("../common/inputFile.ts");
	return readObjectFile(path);
}

function joinText({ requestId, standing }: JoinOutcome): string {
	if (standing === "member") return `Joined. The members approved request ${requestId}.`;
	if (standing === "candidate")
		return `Asked to join. Request ${requestId} is waiting for the members' approval.`;
	return `The node is sending request ${requestId}. Run \`althing federation show\` to see whether a member has it.`;
}

function decisionText(request: PendingRequest): string {
	const { kind, organization, subject, approvals, approvalsNeeded, rejections } = request;
	if (request.awaitedByKey)
		return `This node ${approvals.length > 0 ? "no longer withholds" : "withholds"} its key share because of request ${shortId(request.requestId)}.`;
	const counts = `approved by ${approvals.length}, rejected by ${rejections.length}; ${approvalsNeeded} must approve.`;
	const effect = approvals.length < approvalsNeeded ? "" : " It takes effect with the next charter version.";
	const rules = request.review?.differences.map(({ key }) => key).join(", ");
	return `${kind} of ${printable(rules || (organization ?? subject))}: ${counts}${effect}`;
}

function pendingText(pending: readonly PendingRequest[], out: Output): string {
	const amendments = pending.flatMap(({ requestId, review }) =>
		review === undefined ? [] : `Request ${shortId(requestId)} changes:\n${reviewText(review, out)}`,
	);
	const decided = pending.flatMap(({ requestId, awaitedByKey }) =>
		awaitedByKey ? `Request ${shortId(requestId)}: ${AWAITED_BY_KEY}` : [],
	);
	return [pendingTable(pending, out), ...decided, ...amendments].join("\n\n");
}

function pendingTable(pending: readonly PendingRequest[], out: Output): string {
	return table(
		["REQUEST", "KIND", "ORGANIZATION", "PEER", "APPROVALS", "NEEDED", "REQUESTED"],
		pending.map((request) => [
			shortId(request.requestId),
			request.kind,
			request.organization,
			shortPeer(request.subject),
			request.approvals.length,
			request.approvalsNeeded,
			timeText(request.requestedAt),
		]),
		"No pending requests.",
		out.colors.bold,
	);
}

function federationText(view: FederationView, out: Output): string {
	const members = view.members.length;
	const connected = view.members.filter((member) => member.connected || member.self).length;
	const parts = [
		fields([
			["federation", view.name],
			["id", view.id],
			["charter version", view.charterVersion],
			["charter hash", view.charterHash],
			["this node", view.standing],
			["members", `${members}, ${connected} connected`],
			["assumed corrupt (f)", view.corruption],
			["quorum (q)", `${view.quorum} of ${members}`],
			[
				"may be down",
				view.mayBeDown > 0 ? `${view.mayBeDown} for decisions; a job's rounds may need more members` : 0,
			],
			["protection", view.unconfirmed ?? view.protection],
			...(view.signature === undefined
				? []
				: ([
						["charter signature", view.signature.signature],
						["federation key", view.signature.publicKey],
					] as const)),
		]),
		table(
			["ORGANIZATION", "PEER", "CONNECTED"],
			view.members.map((member) => [
				member.self ? `${member.organization} (this node)` : member.organization,
				shortPeer(member.peer),
				member.self || member.connected,
			]),
			"No members.",
			out.colors.bold,
		),
	];
	if (view.pending.length > 0) parts.push(`Waiting for approval:\n${pendingText(view.pending, out)}`);
	return parts.join("\n\n");
}
