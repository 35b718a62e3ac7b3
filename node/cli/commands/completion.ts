/** `althing completion`: prints a completion script for bash, zsh or fish. */
import { Argument, type Command } from "commander";
import type { Bind } from "../common/session.ts";

const shells = ["bash", "zsh", "fish"] as const;

export function registerCompletion(program: Command, bind: Bind): void {
	bind(
		program
			.command("completion")
			.description("print a shell completion script")
			.addArgument(new Argument("<shell>", "shell to generate the script for").choices(shells))
			.addHelpText("after", '\nFor bash, add this line to ~/.bashrc: eval "$(althing completion bash)"'),
		async ({ out }, [shell]) => {
			const { completionScript } = await import("../operations/completionScript.ts");
			const script = completionScript(program, shell as (typeof shells)[number]);
			out.result({ shell, script }, (value) => value.script.trimEnd());
		},
	);
}
