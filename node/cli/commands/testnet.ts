/** `althing testnet`: passes its arguments to the testnet, which parses its own options. */
import type { Command } from "commander";
import type { Bind } from "../common/session.ts";

/** Runs the testnet with its arguments. @returns the exit code */
export type LaunchTestnet = (args: readonly string[]) => Promise<number>;

export function registerTestnet(program: Command, bind: Bind, launch: LaunchTestnet): void {
	bind(
		program
			.command("testnet [options...]")
			.description("run a local federation that trains a model with differential privacy")
			.allowUnknownOption()
			.helpOption(false),
		async ({ out }, args) => launch(out.json ? [...args, "--json"] : args),
	);
}
