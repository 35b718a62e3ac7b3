/** The `althing doctor` checks for the federation's key. */

import type { KeyStatus } from "../api/federation/thresholdKey.ts";
import type { DoctorReport } from "../api/operations/node.ts";
import { RENEWAL_REASONS } from "./renewalText.ts";

type Check = DoctorReport["checks"][number];

const name = "key";

/** @param status undefined if the node is not in a federation */
export function keyChecks(status: KeyStatus | undefined): Check[] {
	if (status === undefined) return [];
	const { key, making, convicted } = status;
	const guilty = convicted.map(
		({ organization, what }): Check => ({
			name,
			state: "warning",
			detail: `${organization} ${what}`,
			remedy:
				"its own signatures prove this; contact the organization, or expel it with `althing federation expel`",
		}),
	);
	return [
		...(key === null ? unmade(making) : [standing(key), ...checkEarlierThreshold(key)]),
		...pending(status),
		...guilty,
	];
}

/** Resharing raises the threshold, but cannot prove that the earlier shares were erased. */
export function checkEarlierThreshold({
	earlierThreshold,
	threshold,
}: NonNullable<KeyStatus["key"]>): Check[] {
	if (earlierThreshold === undefined) return [];
	const detail = `the threshold is ${threshold}, but ${earlierThreshold} earlier holders who kept their old shares could still reconstruct the key`;
	const remedy =
		"once all members have joined, decrypt the files that you need, and run `althing keys reshare --new-key` at one member. A quorum must then approve that request with `althing federation approve`";
	return [{ name, state: "warning", detail, remedy }];
}

/** Returns the findings that need an operator: an overdue renewal, pending repairs, or a rejected epoch. */
function pending({ renewal, repairs, conflict }: KeyStatus): Check[] {
	const checks = repairs.map(
		({ organization }): Check => ({
			name,
			state: "warning",
			detail: `${organization} asks for a repair of its share`,
			remedy: "confirm with its operator that the node was not compromised, then run `althing keys approve`",
		}),
	);
	if (renewal?.overdue)
		checks.push({
			name,
			state: "warning",
			detail: `the renewal of the shares is overdue: ${RENEWAL_REASONS[renewal.reason]} (${renewal.since})`,
			remedy:
				"the old shares stay valid until enough holders are connected; `althing peers` shows which are offline",
		});
	if (conflict !== null)
		checks.push({
			name,
			state: "failed",
			detail: `this node refuses epoch ${conflict.epoch}, which a quorum signed: ${conflict.reason}`,
			remedy:
				"stop encrypting files to this key, and compare `althing keys show` with the other members (docs/how-to/membership-and-keys.md)",
		});
	return checks;
}

/** A federation that is still too small for a key gets no warning. */
function unmade(making: KeyStatus["making"]): Check[] {
	if (making === null) return [];
	const remedy = "the key is generated once enough members are connected, including the earliest members";
	return [{ name, state: "warning", detail: "the federation's key has not been generated yet", remedy }];
}

function standing({ epoch, threshold, holders }: NonNullable<KeyStatus["key"]>): Check {
	const ready = holders.filter((holder) => holder.ready).length;
	const detail = `epoch ${epoch}; ${ready} of ${holders.length} holders are known to have their shares, ${threshold} are required`;
	if (holders.some((holder) => holder.self && !holder.ready)) {
		const remedy = `${threshold} connected holders can repair it; unless this node only missed a routine epoch, ask their operators to run \`althing keys approve\``;
		return { name, state: "warning", detail: `${detail}; this node lacks its own`, remedy };
	}
	if (ready >= threshold) return { name, state: "ok", detail };
	return {
		name,
		state: "warning",
		detail,
		remedy:
			"after a restart, wait a minute for the holders to report; otherwise connect more members, or nothing can be signed or decrypted",
	};
}
