/** The flags of the commands that can create and start a node. */
import { type Command, Option } from "commander";

export function loopbackOption(): Option {
	return new Option(
		"--loopback",
		"for a trial with several nodes on this machine: a new node listens on 127.0.0.1, on a free port that it keeps",
	);
}

export function withStartFlags(command: Command): Command {
	return command
		.option("--start", "start the node in the background unless it is running, and create it if it is new")
		.option(
			"--passphrase-file <file>",
			"with --start: passphrase of the keys (default: ALTHING_PASSPHRASE or a prompt)",
		)
		.addOption(loopbackOption());
}
