/** Controls the system service. */
import { execFile } from "node:child_process";
import { delimiter } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { AlthingError } from "#crypto/error.ts";
import type { NodeStatus } from "../../api/operations/node.ts";
import { SERVICE_UNIT } from "../common/service.ts";
import type { Session } from "../common/session.ts";

const START_TIMEOUT_MS = 300_000;
const LOOK_MS = 250;
const READ_LOG = "To see why, run `journalctl -u althing -n 20`.";

export interface UnitState {
	readonly isEnabled: boolean;
	/** False while systemd waits to restart a node that has failed. */
	readonly isActive: boolean;
}

/**
 * Runs one of the system's programs, and returns its output.
 * @throws AlthingError `node.system_command_failed`
 */
export function runSystemCommand(program: string, ...args: string[]): Promise<string> {
	const PATH = [process.env.PATH, "/usr/bin", "/bin"].filter(Boolean).join(delimiter);
	return new Promise((resolve, reject) => {
		execFile(program, args, { env: { ...process.env, PATH } }, (cause, stdout, stderr) => {
			if (cause === null) return resolve(stdout);
			const message = `\`${[program, ...args].join(" ")}\` failed: ${stderr.trim() || cause.code}`;
			reject(new AlthingError("node.system_command_failed", message, { program }, { cause }));
		});
	});
}

export async function readUnitState(): Promise<UnitState> {
	const shown = await runSystemCommand(
		"systemctl",
		"show",
		"--property=ActiveState,UnitFileState",
		SERVICE_UNIT,
	);
	const lines = shown.split("\n");
	return {
		isEnabled: lines.includes("UnitFileState=enabled"),
		isActive: lines.includes("ActiveState=active"),
	};
}

export async function enableService(): Promise<void> {
	await runSystemCommand("systemctl", "enable", SERVICE_UNIT);
}

/**
 * Starts or restarts the unit, and resolves when the node answers.
 * @throws AlthingError `node.system_command_failed`, and as {@link awaitService}
 */
export async function startService(
	session: Session,
	verb: "start" | "restart" = "start",
): Promise<NodeStatus> {
	await runSystemCommand("systemctl", "daemon-reload");
	// This lifts the limit on repeated starts. It fails for a unit that is not loaded, which has no such limit.
	await runSystemCommand("systemctl", "reset-failed", SERVICE_UNIT).catch(() => undefined);
	await runSystemCommand("systemctl", verb, SERVICE_UNIT);
	return awaitService(session);
}

/** @throws AlthingError `node.start_failed` as soon as the unit has failed, or `node.start_timeout` */
export async function awaitService({ client }: Session): Promise<NodeStatus> {
	const deadlineMs = performance.now() + START_TIMEOUT_MS;
	while (performance.now() < deadlineMs) {
		if (!(await readUnitState()).isActive)
			throw new AlthingError("node.start_failed", `The service did not start. ${READ_LOG}`);
		try {
			return await (await client()).call("node.status", {});
		} catch (error) {
			// The token and the socket appear during the start.
			if (!(error instanceof AlthingError && error.code.startsWith("rpc."))) throw error;
		}
		await sleep(LOOK_MS);
	}
	throw new AlthingError(
		"node.start_timeout",
		`The service did not respond within five minutes. ${READ_LOG}`,
	);
}
