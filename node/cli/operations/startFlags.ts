/** The flags of the commands that can create and start a node. */
import { type Command, Option } from "commander";

export function loopbackOption(): Option {
	return new Option(
		"--loopback",
		"make a new node listen on 127.0.0.1 and save a free port for it, to test several nodes on one machine",
	);
}

export function withStartFlags(command: Command): Command {
	return command
		.option("--start", "create the node if necessary, and start it in the background if it is not running")
		.option(
			"--passphrase-file <file>",
			"passphrase file for --start (default: ALTHING_PASSPHRASE, the stored one, or a prompt)",
		)
		.addOption(loopbackOption());
}
