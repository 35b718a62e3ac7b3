/** Commands about the node as a whole: `init`, `start`, `stop`, `backup`, `restore`, `status`, `doctor`, `peers`. */
import type { Command } from "commander";
import type { NodeStatus } from "../../api/operations/node.ts";
import type { Restored } from "../../backup/restore.ts";
import { upgradeNotes } from "../../network/upgrades.ts";
import { exitCodes } from "../common/exitCodes.ts";
import type { Bind } from "../common/session.ts";
import { bytesText, fields, figure, printable, shortPeer, table, timeText } from "../common/text.ts";

export function registerNode(program: Command, bind: Bind): void {
	bind<{ organization?: string; passphraseFile?: string }>(
		program
			.command("init")
			.description("make a data directory with keys and configuration")
			.option("--organization <name>", "this organization's name, as the federation will see it")
			.option("--passphrase-file <file>", "seals the keys (or ALTHING_PASSPHRASE, or a prompt)"),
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
					"The keys open only with the passphrase: keep it, there is no other way in.",
					"Next: look the configuration over, then run althing start.",
				].join("\n"),
			);
		},
	);

	bind<{ config?: string; passphraseFile?: string; init?: boolean; organization?: string }>(
		program
			.command("start")
			.description("run the node in the foreground until it is told to stop")
			.option("--init", "make keys first where no node has been yet, as on a container's empty volume")
			.option(
				"--organization <name>",
				"with --init: this organization's name, where there is no configuration",
			)
			.option("--config <file>", "configuration (default node.yaml in the data directory)")
			.option("--passphrase-file <file>", "opens the keys (or ALTHING_PASSPHRASE, or a prompt)")
			.addHelpText(
				"after",
				"\nEnds with the daemon's exit codes: 0 stopped, 1 forced, 70 defect, 74 storage, 75 busy, 77 keys, 78 configuration.",
			),
		async (session, _, options) => {
			const { start } = await import("../operations/start.ts");
			return start(session, options);
		},
	);

	bind(
		program.command("stop").description("stop the node: what is under way comes to a safe point first"),
		async (session) => {
			const { stop } = await import("../operations/stop.ts");
			await stop(session);
			session.out.result({ stopped: true }, () => "Stopped.");
		},
	);

	bind(
		program
			.command("backup <directory>")
			.description(
				"copy what the node knows into a new directory, whether it runs or not; all of it stays sealed",
			),
		async ({ dataDirectory, out }, [directory = ""]) => {
			const { backUp } = await import("../../backup/backup.ts");
			out.result(await backUp(dataDirectory, directory), (made) =>
				[
					`${made.directory} holds the node as of ${timeText(made.takenAt)} (${bytesText(made.sizeBytes)}).`,
					"It opens with the node's passphrase, which is not in it. After losing the disk: althing restore.",
					...(made.isLogged
						? []
						: ["The audit log will not tell of this backup: the data directory takes no file."]),
				].join("\n"),
			);
		},
	);

	bind<{ passphraseFile?: string }>(
		program
			.command("restore <backup>")
			.description("make a new node, with an identity of its own and frozen budgets, of a backup")
			.option("--passphrase-file <file>", "opens the backup's keys (or ALTHING_PASSPHRASE, or a prompt)"),
		async ({ dataDirectory, out }, [backup = ""], options) => {
			const { readPassphrase } = await import("../../keystore/passphrase.ts");
			const { restore } = await import("../../backup/restore.ts");
			const passphrase = await readPassphrase({ file: options.passphraseFile });
			out.result(await restore({ backup, dataDirectory, passphrase }), restoredText);
		},
	);

	bind(
		program.command("status").description("show who this node is and what it does"),
		async ({ client, out }) => {
			out.result(await (await client()).call("node.status", {}), statusText);
		},
	);

	bind(
		program.command("doctor").description("check this machine and, when it runs, the node"),
		async (session) => {
			const { examine } = await import("../operations/doctor.ts");
			const report = await examine(session);
			const { colors } = session.out;
			const color = { ok: colors.green, warning: colors.yellow, failed: colors.red };
			session.out.result(report, ({ checks, healthy }) => {
				const lines = checks.flatMap((check) => [
					`${color[check.state](check.state.padEnd(8))} ${printable(check.name)}: ${printable(check.detail)}`,
					...(check.remedy === undefined ? [] : [`         ${colors.dim(printable(check.remedy))}`]),
				]);
				return [...lines, healthy ? "Nothing stands in the way." : "Something must be mended first."].join(
					"\n",
				);
			});
			return report.healthy ? exitCodes.ok : exitCodes.failed;
		},
	);

	bind(program.command("peers").description("list peers and the links to them"), async ({ client, out }) => {
		const answer = await (await client()).call("peer.list", {});
		out.result(answer, ({ peers }) =>
			[
				table(
					["ORGANIZATION", "PEER", "MEMBER", "CONNECTED", "SOFTWARE", "RTT MS", "IN", "OUT"],
					peers.map((peer) => [
						peer.organization,
						shortPeer(peer.peer),
						peer.member,
						peer.connected,
						peer.software,
						figure(peer.rttMs),
						bytesText(peer.bytesIn),
						bytesText(peer.bytesOut),
					]),
					"No peers known yet.",
					out.colors.bold,
				),
				...upgradeNotes(
					peers.map(({ organization, peer, upgrade }) => ({ name: organization ?? peer, upgrade })),
				),
			].join("\n"),
		);
	});
}

function restoredText({ dataDirectory, takenAt, peer, formerPeer, frozen }: Restored): string {
	return [
		fields([
			["data directory", dataDirectory],
			["backup of", timeText(takenAt)],
			["peer id", peer],
			["formerly", formerPeer],
		]),
		"",
		"What the old node promised and spent after the backup is not known here. So this one has a new",
		`identity, and ${frozen.length === 0 ? "no budgets" : `its budgets are frozen: ${frozen.map(printable).join(", ")} and all below`}.`,
		"Next:",
		"  1. althing start, and join again with a fresh ticket; the members expel the former peer.",
		"  2. For each budget: lower its limit by what was spent after the backup (althing budget set),",
		`     then althing budget unfreeze ${printable(frozen[0] ?? "")}. While nobody knows how much that was, leave it frozen.`,
	].join("\n");
}

function statusText(status: NodeStatus): string {
	const { federation } = status;
	return fields([
		["organization", status.organization],
		["peer id", status.peer],
		["version", status.version],
		["ready", status.ready],
		["started", timeText(status.startedAt)],
		["data directory", status.dataDirectory],
		["addresses", status.addresses.join(", ")],
		["training backend", status.backend],
		[
			"federation",
			federation === null ? "none" : `${federation.name} (charter version ${federation.charterVersion})`,
		],
		["connected peers", status.connectedPeers],
		["running jobs", status.runningJobs],
		["queued jobs", status.queuedJobs.length],
		["tasks of jobs", status.work.reduce((sum, { outstanding }) => sum + outstanding, 0)],
	]);
}
