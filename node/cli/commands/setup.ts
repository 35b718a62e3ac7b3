/** `althing setup`: declares the guided command's options. */
import { type Command, Option } from "commander";
import { parseInteger, parsePositive, repeated } from "../common/arguments.ts";
import type { Bind, GlobalOptions } from "../common/session.ts";
import { loopbackOption } from "../operations/startFlags.ts";
import type { SetupFlags } from "../setup/flags.ts";

const NOTES = `
If you are root and the system package is installed, this sets up the system
service. Otherwise it starts a node in the background. On a terminal, it prompts
for missing settings. You can rerun it; it never replaces keys or passphrases.

Exit codes: 0 running, 8 running but the members cannot be reached, 2 invalid
or conflicting settings, 6 request refused, 7 not admitted in time, 1 failed.`;

export function registerSetup(program: Command, bind: Bind): void {
	const command = program
		.command("setup")
		.description("create and start a node, ask to join a federation, and test the network")
		.option("--organization <name>", "this organization's name (default: from the invitation)")
		.option(
			"--ticket-file <file>",
			"invitation or ticket file, or - for standard input; omit it if you will create the federation",
		)
		.option(
			"--passphrase-file <file>",
			"file with the passphrase for the keys (default: ALTHING_PASSPHRASE, the stored one, or a prompt)",
		)
		.addOption(
			new Option("--generate-passphrase", "generate and store a passphrase if none is stored yet").conflicts(
				"passphraseFile",
			),
		)
		.option(
			"--listen <address>",
			"PORT or IP:PORT to accept connections on (default: 4001, or 443 with --certificate)",
		)
		.option("--no-listen", "accept no inbound connections")
		.option("--public-address <address>", "HOST or HOST:PORT at which the members reach this node")
		.option(
			"--certificate <file>",
			"PEM certificate chain; the node then accepts secure WebSockets instead of plain TCP",
		)
		.option("--key <file>", "PEM private key for --certificate")
		.option(
			"--relay <address>",
			"relay through which this node can be reached; repeatable (default: from the ticket)",
			repeated,
		)
		.addOption(loopbackOption().conflicts(["listen", "publicAddress", "certificate"]))
		.option("--proxy <url>", "web proxy for the system service; if it needs a login, use --proxy-file")
		.addOption(new Option("--proxy-file <file>", "file with the proxy's URL and login").conflicts("proxy"))
		.option("--proxy-exceptions <hosts>", "hosts that bypass the proxy, in NO_PROXY format")
		.option(
			"--declaration <file>",
			"YAML file that overrides what this node reports to the federation when it joins, such as its record count and addresses",
		)
		.option("--yes", "accept the federation's rules without prompting")
		.option(
			"--wait <seconds>",
			"how long to wait for a member to receive the join request, from 1 to 50",
			parseInteger,
			20,
		)
		.option(
			"--wait-for-admission <seconds>",
			"how long to wait for the members to admit this node (exit code 7 on timeout)",
			parsePositive,
		)
		.addHelpText("after", NOTES);

	bind<SetupFlags>(command, async (session, _, flags) => {
		const { setUp } = await import("../setup/setup.ts");
		return setUp(session, command.optsWithGlobals<GlobalOptions>(), flags);
	});
}
