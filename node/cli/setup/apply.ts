/** Carries out the plan of `althing setup`. Each step is skipped if it is already done, so a repeated run finishes. */
import { stat } from "node:fs/promises";
import { join } from "node:path";
import type { NodeStatus } from "../../api/operations/node.ts";
import { CONFIG_FILE } from "../../api/paths.ts";
import { prepareDataDirectory } from "../../lifecycle/dataDirectory.ts";
import { asOwnerOf } from "../../lifecycle/directoryOwner.ts";
import { replaceFile } from "../../store/durableFiles.ts";
import { locateService } from "../common/service.ts";
import type { Session } from "../common/session.ts";
import { startInBackground } from "../operations/background.ts";
import { initializeIfNew } from "../operations/initialize.ts";
import { describeStoredPassphrase, storePassphrase } from "../operations/storedPassphrase.ts";
import { awaitService, enableService, readUnitState, startService } from "../operations/systemd.ts";
import { listensOnPrivilegedPort } from "./network.ts";
import type { Plan } from "./plan.ts";
import {
	createServiceDirectory,
	installCertificate,
	installEnvironment,
	installLowPortDropIn,
} from "./serviceFiles.ts";

export type Change =
	| "passphrase"
	| "proxy"
	| "certificate"
	| "drop-in"
	| "configuration"
	| "keys"
	| "enabled"
	| "started"
	| "restarted"
	| "request";

/** Resolves when the node is ready. */
export async function applyPlan(
	session: Session,
	plan: Plan,
): Promise<{ status: NodeStatus; changes: Change[] }> {
	const { dataDirectory: directory, out } = session;
	const { configText, passphrase } = plan;
	const changes: Change[] = [];

	if (plan.isService) changes.push(...(await installServiceFiles(plan)));
	// The passphrase is durable before any key depends on it.
	let file = passphrase?.file;
	if (passphrase?.mustStore) {
		file = await storePassphrase(directory, passphrase.passphrase);
		changes.push("passphrase");
	}
	if (configText !== undefined) {
		await asOwnerOf(directory, async (own) =>
			replaceFile(join(await prepareDataDirectory(own), CONFIG_FILE), configText),
		);
		changes.push("configuration");
	}
	if (passphrase !== undefined && !plan.hasKeys) {
		await initializeIfNew({ directory, passphrase: passphrase.passphrase });
		changes.push("keys");
	}
	// This comes before the start, which may fail.
	if (changes.includes("keys") || changes.includes("passphrase"))
		out.alwaysNote(
			file === undefined
				? "Back up the passphrase now: the keys cannot be recovered without it."
				: describeStoredPassphrase(file),
		);

	if (plan.isService) return runService(session, changes);
	if (passphrase !== undefined && !plan.isRunning) {
		out.note("Starting the node ...");
		const status = await startInBackground(directory, { passphrase: passphrase.passphrase, file });
		return { status, changes: [...changes, "started"] };
	}
	const status = await (await session.client()).call("node.status", {});
	if (await hasChangedSinceStart([join(directory, CONFIG_FILE)], status))
		out.alwaysNote(
			`warning: ${CONFIG_FILE} has changed. To apply it, stop the node and run this command again.`,
		);
	return { status, changes };
}

async function installServiceFiles({ environment, certificateFiles, config }: Plan): Promise<Change[]> {
	// The service must be able to enter the folders in /etc, whatever root's umask is.
	process.umask(0o022);
	await createServiceDirectory();
	const changes: Change[] = [];
	if (await installEnvironment(environment)) changes.push("proxy");
	if (certificateFiles !== undefined && (await installCertificate(certificateFiles)))
		changes.push("certificate");
	if (listensOnPrivilegedPort(config) && (await installLowPortDropIn())) changes.push("drop-in");
	return changes;
}

async function runService(session: Session, earlier: readonly Change[]) {
	const { out, dataDirectory } = session;
	const { isEnabled, isActive } = await readUnitState();
	const changes: Change[] = isEnabled ? [...earlier] : [...earlier, "enabled"];
	if (!isEnabled) await enableService();
	if (!isActive) {
		out.note("Starting the service ...");
		return { status: await startService(session), changes: [...changes, "started" as const] };
	}

	// Times, unlike this run's changes, also reveal what an interrupted run or the operator has written.
	const status = await awaitService(session);
	const { environment, lowPortDropIn } = locateService();
	if (!(await hasChangedSinceStart([environment, lowPortDropIn, join(dataDirectory, CONFIG_FILE)], status)))
		return { status, changes };
	if (status.runningJobs > 0) {
		out.alwaysNote(
			"warning: The settings have changed, but jobs are running, and a restart can cost privacy budget. Run this command again when they have ended, or run `systemctl daemon-reload && systemctl restart althing`.",
		);
		return { status, changes };
	}
	out.note("Restarting the service with its new settings ...");
	return { status: await startService(session, "restart"), changes: [...changes, "restarted" as const] };
}

async function hasChangedSinceStart(files: readonly string[], { startedAt }: NodeStatus): Promise<boolean> {
	const found = await Promise.all(files.map((file) => stat(file).catch(() => undefined)));
	// A time in the future would otherwise cause a restart in every run.
	return found.some((one) => one && one.mtimeMs > Date.parse(startedAt) && one.mtimeMs <= Date.now() + 1);
}
