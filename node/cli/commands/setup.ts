/** `althing setup`: declares the guided command's options. */
import { type Command, Option } from "commander";
import { parseInteger, parsePositive, repeated } from "../common/arguments.ts";
import type { Bind, GlobalOptions } from "../common/session.ts";
import { loopbackOption } from "../operations/startFlags.ts";
import type { SetupFlags } from "../setup/flags.ts";

const NOTES = `
As root on a machine with the package, it sets up the system service. Otherwise
it starts your own node in the background. In a terminal, it asks for what the
flags leave open. It is safe to repeat, and never replaces keys or a passphrase.

Exit codes: 0 running, 8 running but the members cannot be reached, 2 invalid
or contradicting answers, 6 request refused, 7 not admitted in time, 1 failed.`;

export function registerSetup(program: Command, bind: Bind): void {
	const command = program
		.command("setup")
		.description("create and start a node, ask to join a federation, and test the network")
		.option("--organization <name>", "this organization's name (default: the invitation's)")
		.option("--ticket-file <file>", "the invitation or ticket, or - for standard input; a founder has none")
		.option(
			"--passphrase-file <file>",
			"passphrase that encrypts the keys (default: ALTHING_PASSPHRASE, the stored one, or a prompt)",
		)
		.addOption(
			new Option("--generate-passphrase", "generate and store a passphrase, unless one is stored").conflicts(
				"passphraseFile",
			),
		)
		.option(
			"--listen <address>",
			"PORT or IP:PORT to accept connections on (default: 4001, or 443 with --certificate)",
		)
		.option("--no-listen", "accept no inbound connections")
		.option("--public-address <address>", "HOST or HOST:PORT at which the members reach this node")
		.option("--certificate <file>", "PEM certificate chain, to accept secure WebSockets instead of plain TCP")
		.option("--key <file>", "PEM private key of --certificate")
		.option(
			"--relay <address>",
			"a relay through which this node can be reached; repeatable (default: the ticket's)",
			repeated,
		)
		.addOption(loopbackOption().conflicts(["listen", "publicAddress", "certificate"]))
		.option("--proxy <url>", "web proxy of the system service, without a login")
		.addOption(new Option("--proxy-file <file>", "file with the proxy's URL and login").conflicts("proxy"))
		.option("--proxy-exceptions <hosts>", "hosts that the service dials directly, written as in NO_PROXY")
		.option(
			"--declaration <file>",
			"YAML file with this organization's declaration about itself and its data",
		)
		.option("--yes", "do not ask for consent to the invitation's rules in a terminal")
		.option("--wait <seconds>", "time for a member to receive the request, from 1 to 50", parseInteger, 20)
		.option(
			"--wait-for-admission <seconds>",
			"also wait this long for the members' approval, then exit with code 7",
			parsePositive,
		)
		.addHelpText("after", NOTES);

	bind<SetupFlags>(command, async (session, _, flags) => {
		const { setUp } = await import("../setup/setup.ts");
		return setUp(session, command.optsWithGlobals<GlobalOptions>(), flags);
	});
}
