/** Node-level commands: `init`, `start`, `stop`, `status`, `doctor` and `peers`. */

import { type Command, Option } from "commander";
import type { DoctorReport, NodeStatus } from "../../api/operations/node.ts";
import { commitText } from "../../build.ts";
import { failureNote, groupFailures, listLinkNotes } from "../../network/diagnosis/failureText.ts";
import { repeated } from "../common/arguments.ts";
import { formatCommand } from "../common/commandLine.ts";
import { exitCodes } from "../common/exitCodes.ts";
import type { Bind } from "../common/session.ts";
import { bytesText, fields, figure, printable, shortPeer, table, timeText } from "../common/text.ts";
import type { StartOptions } from "../operations/start.ts";
import { loopbackOption } from "../operations/startFlags.ts";
import { describeWaits, WAITING_JOB } from "../operations/waits.ts";
import { registerRecovery } from "./recovery.ts";

export function registerNode(program: Command, bind: Bind): void {
	bind<{
		organization?: string;
		passphraseFile?: string;
		relay?: string[];
		listen?: boolean;
		loopback?: boolean;
	}>(
		program
			.command("init")
			.description("create a data directory with keys and a configuration")
			.option("--organization <name>", "this organization's name, as shown to the federation")
			.option(
				"--relay <address>",
				"relay through which this node can be reached; repeatable (default: from the ticket)",
				repeated,
			)
			.option("--no-listen", "accept no inbound connections")
			.addOption(loopbackOption().conflicts("listen"))
			.option(
				"--passphrase-file <file>",
				"file with the passphrase for the keys (default: ALTHING_PASSPHRASE or a prompt)",
			),
		async ({ dataDirectory, out }, _, options) => {
			const { initialize } = await import("../operations/initialize.ts");
			const made = await initialize({ directory: dataDirectory, ...options });
			out.result(made, (value) =>
				[
					fields([
						["data directory", value.dataDirectory],
						["configuration", value.configFile],
						["organization", value.organization],
						["peer id", value.peer],
					]),
					"",
					"Keep the passphrase safe. The keys cannot be recovered without it.",
					`Once the node runs, give each person a token with \`${formatCommand(["token", "create", "NAME", "--role", "ROLE"])}\`.`,
					"Without a personal token, decisions are recorded under ALTHING_USER or the login name, as unverified.",
					`Next: review the configuration, then run \`${formatCommand(["start"])}\`.`,
				].join("\n"),
			);
		},
	);

	bind<StartOptions>(
		program
			.command("start")
			.description("run the node")
			.option(
				"--detach",
				"run in the background, log to node.log in the data directory, and return once the node is ready",
			)
			.addOption(new Option("--detached").hideHelp())
			.option("--init", "initialize the data directory if it is new, such as a container's empty volume")
			.option("--organization <name>", "with --init, this organization's name if no configuration exists yet")
			.addOption(loopbackOption())
			.option("--config <file>", "configuration file (default: node.yaml in the data directory)")
			.option(
				"--passphrase-file <file>",
				"file with the node's passphrase (default: ALTHING_PASSPHRASE, the stored one, or a prompt)",
			)
			.option(
				"--allow-technique <name>",
				"allow a kind of job, such as study, by adding it to policy.techniques; the change is recorded in the audit log; repeatable",
				repeated,
			)
			.option(
				"--halt-jobs",
				"halt all unfinished jobs until you run `althing job resume` or `althing job abort`",
			)
			.addHelpText(
				"after",
				"\nExit codes: 0 stopped, 1 forced stop, 70 internal error, 74 storage error,\n75 directory or port in use, 77 wrong passphrase or file permissions,\n78 invalid configuration or peer-to-peer port in use.",
			),
		async (session, _, options) => {
			const { start } = await import("../operations/start.ts");
			return start(session, options);
		},
	);

	bind(
		program.command("stop").description("stop the node once its current work reaches a safe point"),
		async (session) => {
			const { stop } = await import("../operations/stop.ts");
			await stop(session);
			session.out.result({ stopped: true }, () => "Stopped.");
		},
	);

	registerRecovery(program, bind);

	bind(
		program.command("status").description("show the node's identity and activity"),
		async ({ client, out }) => {
			const node = await client();
			const status = await node.call("node.status", {});
			const waits = out.json ? [] : await describeWaits(node);
			out.result(status, () => statusText(status, waits));
		},
	);

	bind(
		program
			.command("doctor")
			.description("diagnose this machine and, if it is running, the node")
			.option("--advisory <id>", "the same as --all-advisories, for an ID from ALT-001 to ALT-151")
			.addOption(
				new Option(
					"--all-advisories",
					"only list the stored results that an earlier version computed",
				).conflicts(["advisory", "ticketFile"]),
			)
			.addOption(
				new Option(
					"--ticket-file <file>",
					"only test whether the addresses in this invitation or ticket are reachable",
				).conflicts("advisory"),
			),
		async (session, _, options: { advisory?: string; allAdvisories?: true; ticketFile?: string }) => {
			const { advisory, allAdvisories, ticketFile } = options;
			const { checkLines, diagnoseTicket, requestLines } = await import("../operations/reach.ts");
			if (ticketFile !== undefined) {
				const { readInvitation } = await import("../federation/invitation.ts");
				return diagnoseTicket(session, (await readInvitation(ticketFile)).ticket);
			}

			if (allAdvisories || advisory !== undefined) {
				const { describeAdvisory, fetchAdvisory } = await import("../operations/advisories.ts");
				const found = await fetchAdvisory(session, advisory);
				session.out.result(allAdvisories ? { advisories: [found] } : found, () => describeAdvisory(found));
				return exitCodes.ok;
			}

			const { examine } = await import("../operations/doctor.ts");
			const report = await examine(session);
			session.out.result(report, ({ checks, reach }) =>
				[...checkLines(checks, session.out.colors), summarizeChecks(report), ...requestLines(reach)].join(
					"\n",
				),
			);
			return report.healthy ? exitCodes.ok : exitCodes.failed;
		},
	);

	bind(program.command("peers").description("list peers and their connections"), async ({ client, out }) => {
		const answer = await (await client()).call("peer.list", {});
		const { brokenLinks, upgrades = [] } = await (await client()).call("node.status", {});
		const nameOf = (id: string) =>
			answer.peers.find(({ peer }) => peer === id)?.organization ?? shortPeer(id);
		out.result(answer, ({ peers }) =>
			[
				table(
					["ORGANIZATION", "PEER", "MEMBER", "CONNECTED", "SOFTWARE", "BUILD", "RTT MS", "IN", "OUT"],
					peers.map((peer) => [
						peer.organization,
						shortPeer(peer.peer),
						peer.member,
						peer.via === undefined ? peer.connected : `through ${nameOf(peer.via)}`,
						peer.software,
						peer.build,
						figure(peer.rttMs),
						bytesText(peer.bytesIn),
						bytesText(peer.bytesOut),
					]),
					"No peers known yet.",
					out.colors.bold,
				),
				...groupFailures(peers.map((peer) => ({ ...peer, name: peer.organization ?? peer.peer }))).map(
					({ names, failure }) => printable(failureNote(names, failure)),
				),
				...listLinkNotes(brokenLinks).map((note) => printable(note)),
				...upgrades.map((note) => printable(note)),
			].join("\n"),
		);
	});
}

function summarizeChecks({ healthy, checks }: DoctorReport): string {
	if (!healthy) return "Fix the failed checks first.";
	if (checks.some(({ name }) => name === WAITING_JOB))
		return "No check failed, but at least one job is waiting. See the warnings above.";
	return "No blocking problems found.";
}

function statusText(status: NodeStatus, waits: readonly string[]): string {
	const { federation } = status;
	return fields([
		["organization", status.organization],
		["peer id", status.peer],
		["version", status.version],
		["commit", commitText(status.commit)],
		["ready", status.ready],
		["started", timeText(status.startedAt)],
		["data directory", status.dataDirectory],
		["addresses", status.addresses.join(", ")],
		["training backend", status.backend],
		[
			"federation",
			federation === null ? "none" : `${federation.name} (charter version ${federation.charterVersion})`,
		],
		...(federation?.unconfirmed ? [["warning", federation.unconfirmed] as const] : []),
		...(status.pausedRenewal ? [["warning", status.pausedRenewal] as const] : []),
		...(status.diskFull ? [["warning", status.diskFull] as const] : []),
		["connected peers", status.connectedPeers],
		...(status.upgrades ?? []).map((note) => ["warning", note] as const),
		...listLinkNotes(status.brokenLinks).map((note) => ["warning", note] as const),
		...(status.carriedLinks ?? []).map(({ pair, sizeBytes }) => {
			const names = pair.map(({ organization }) => organization).sort();
			return ["relaying", `${bytesText(sizeBytes)} so far between ${names.join(" and ")}`] as const;
		}),
		["running jobs", status.runningJobs],
		["queued jobs", status.queuedJobs.length],
		["job tasks", status.work.reduce((sum, { outstanding }) => sum + outstanding, 0)],
		...waits.map((wait) => ["warning", wait] as const),
	]);
}
