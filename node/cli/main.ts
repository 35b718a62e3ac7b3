/**
 * The `althing` command line, a client of the admin RPC.
 *
 * Commands are declared in `commands/*.ts`, and their groups and examples in `help/`. Modules that are slow to
 * load (YAML, keystore, daemon) are imported only by the commands that need them.
 */

import { Command, CommanderError } from "commander";
import { AlthingError } from "../../crypto/error.ts";
import { commitText, runningCommit } from "../build.ts";
import { VERSION } from "../version.ts";
import { registerAlert } from "./commands/alert.ts";
import { registerAnalyze } from "./commands/analyze.ts";
import { registerApproval } from "./commands/approval.ts";
import { registerAuditLog } from "./commands/auditLog.ts";
import { registerAuditProofs } from "./commands/auditProofs.ts";
import { registerBudget } from "./commands/budget.ts";
import { registerCompletion } from "./commands/completion.ts";
import { registerCompliance } from "./commands/compliance.ts";
import { registerDashboard } from "./commands/dashboard.ts";
import { registerData } from "./commands/data.ts";
import { registerDecryption } from "./commands/decryption.ts";
import { registerDisk } from "./commands/disk.ts";
import { registerEncoder } from "./commands/encoder.ts";
import { registerFederation } from "./commands/federation.ts";
import { registerFit } from "./commands/fit.ts";
import { registerInbox } from "./commands/inbox.ts";
import { registerJob } from "./commands/job.ts";
import { registerKeys } from "./commands/keys.ts";
import { registerMapWorker } from "./commands/mapWorker.ts";
import { registerMlflow } from "./commands/mlflow.ts";
import { registerModel } from "./commands/model.ts";
import { registerNode } from "./commands/node.ts";
import { registerPrivacy } from "./commands/privacy.ts";
import { registerPsi } from "./commands/psi.ts";
import { registerQuery } from "./commands/query.ts";
import { registerRelay } from "./commands/relay.ts";
import { registerSchedule } from "./commands/schedule.ts";
import { registerSessions } from "./commands/sessions.ts";
import { registerSetup } from "./commands/setup.ts";
import { registerTestnet } from "./commands/testnet.ts";
import { registerToken } from "./commands/token.ts";
import { registerTrain } from "./commands/train.ts";
import { registerTrainer } from "./commands/trainer.ts";
import { registerTune } from "./commands/tune.ts";
import { registerVertical } from "./commands/vertical.ts";
import { explainSuggestedCommands } from "./common/commandLine.ts";
import { everyCommand } from "./common/commandTree.ts";
import { exitCodeOf, exitCodes } from "./common/exitCodes.ts";
import { namedModels, takingJobNames } from "./common/names.ts";
import { createOutput } from "./common/output.ts";
import { type Bind, createSession, type GlobalOptions } from "./common/session.ts";
import { acceptSynonyms } from "./common/synonyms.ts";
import { addExamples } from "./help/examples.ts";
import { arrangeOverview, publicCommands } from "./help/overview.ts";
import type { LaunchTestnet } from "./jobs/mockRun.ts";

/** The testnet is not part of the node, so the caller of `main` supplies it. */
const noTestnet: LaunchTestnet = async () => {
	throw new AlthingError(
		"usage.no_testnet",
		"The testnet is available only through the package's own command, althing testnet.",
	);
};

/** Builds the command tree. `bind` connects a command to its handler. */
export function buildProgram(bind: Bind, testnet: LaunchTestnet = noTestnet): Command {
	const program = new Command("althing")
		.description("Peer-to-peer federated learning: one node per organization, no central server")
		.version(VERSION, "-V, --version", "print the version (the commit goes to stderr)")
		.option("--data-dir <directory>", "data directory (ALTHING_DATA_DIR, default ~/.althing)")
		.option("--socket <path>", "the node's admin socket (or set ALTHING_SOCKET)")
		.option("--url <url>", "node URL, HTTPS or local HTTP (or set ALTHING_URL)")
		.option("--token-file <file>", "access token file (or set ALTHING_TOKEN_FILE)")
		.option("--json", "print results and errors as JSON on stdout");
	const forJobs = takingJobNames(bind);
	const forModels = takingJobNames(bind, { list: namedModels });
	registerSetup(program, bind);
	registerNode(program, bind);
	registerDisk(program, bind);
	registerTrain(program, bind);
	registerFederation(program, bind);
	registerRelay(program, bind);
	registerKeys(program, bind);
	registerData(program, bind);
	registerEncoder(program, bind);
	registerJob(program, takingJobNames(bind, { canWait: true }));
	registerSchedule(program, bind);
	registerModel(program, forModels);
	registerMlflow(program, bind);
	registerTrainer(program, bind);
	registerDecryption(program, bind);
	registerInbox(program, bind);
	registerApproval(program, bind);
	registerBudget(program, forJobs);
	registerQuery(program, bind);
	registerFit(program, bind);
	registerPsi(program, bind);
	registerVertical(program, forJobs);
	registerPrivacy(program, bind);
	registerCompliance(program, forJobs);
	registerAlert(program, bind);
	registerAnalyze(program, bind);
	registerTune(program, bind);
	const audit = program.command("audit").description("read, export and verify the audit log");
	registerAuditLog(audit, forJobs);
	registerAuditProofs(audit, bind);
	registerToken(program, bind);
	registerSessions(program, bind);
	registerDashboard(program, bind);
	registerTestnet(program, bind, testnet);
	registerMapWorker(program, bind);
	registerCompletion(program, bind);

	acceptSynonyms(program);
	addExamples(program);
	arrangeOverview(program);
	return program;
}

/** Runs one command line. @returns the exit code, as `exitCodes.ts` documents */
export async function main(args: readonly string[], testnet?: LaunchTestnet): Promise<number> {
	// Usage errors occur before options are parsed, but must still honor `--json`.
	const out = createOutput(args.includes("--json"), process, (text): string | undefined =>
		explainSuggestedCommands(
			text,
			program.commands.map((command) => command.name()),
		),
	);
	let outcome: number = exitCodes.ok;
	const program: Command = buildProgram((command, handler) => {
		command.action(async () => {
			const session = createSession(command.optsWithGlobals<GlobalOptions>(), out);
			try {
				outcome = (await handler(session, command.args, command.opts())) ?? exitCodes.ok;
			} finally {
				await session.finish();
			}
		});
	}, testnet);
	for (const command of everyCommand(program)) {
		command.exitOverride().configureOutput({ writeErr: () => undefined, outputError: () => undefined });
		command.showSuggestionAfterError(true);
	}
	process.stdout.on("error", (error: NodeJS.ErrnoException) => {
		// `althing job ls | head` closes the pipe early, which is not an error.
		if (error.code === "EPIPE") process.exit(exitCodes.ok);
	});
	try {
		await program.parseAsync([...args], { from: "user" });
		return outcome;
	} catch (error) {
		if (!(error instanceof CommanderError)) {
			out.error(error);
			return exitCodeOf(error);
		}
		// Scripts read stdout as a bare version.
		if (error.code === "commander.version") process.stderr.write(`commit ${commitText(runningCommit())}\n`);
		// Exit code 0 means that help or the version was requested. An incomplete command prints its help as an
		// error.
		if (error.exitCode === 0) return exitCodes.ok;
		out.error(usageError(error, program, args));
		return exitCodes.usage;
	}
}

function usageError(error: CommanderError, program: Command, args: readonly string[]): AlthingError {
	if (error.code !== "commander.help") {
		return new AlthingError("usage.invalid", error.message.replace(/^error: /, "").replace(/\n/g, " "), {
			reason: error.code,
		});
	}
	const isTyped = (command: Command) =>
		[command.name(), ...command.aliases()].some((name) => args.includes(name));
	const group = program.commands.find(isTyped) ?? program;
	const names = publicCommands(group)
		.map((command) => command.name())
		.join(", ");
	const typed = group === program ? "althing" : `althing ${group.name()}`;
	return new AlthingError("usage.incomplete", `${typed} needs a command: ${names}. See ${typed} --help.`, {});
}
