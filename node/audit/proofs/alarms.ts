/** Presents alarms about inconsistent logs, and the doctor's checks of witnessing. */

import { logKeyOf, noteOf } from "#protocols/audit/witnessing/keys.ts";
import type { Alarm } from "#protocols/audit/witnessing/messages.ts";
import { formatVerifierKey } from "#src/audit/notes/signedNote.ts";
import type { AlarmView, WitnessingView } from "../../api/compliance/auditProofs.ts";
import type { DoctorReport } from "../../api/operations/node.ts";

type Check = DoctorReport["checks"][number];

export function alarmView({ reason, known, shown, unixMs }: Alarm, organization: string): AlarmView {
	const what = {
		split_view: `was shown in two versions, with ${known.size} and ${shown.size} entries`,
		rollback: `went back from ${known.size} entries to ${shown.size}`,
		fork: `has ${shown.size} entries that do not begin with the ${known.size} that it signed before`,
	}[reason];
	return {
		reason,
		message: `The audit log of ${organization} ${what}.`,
		remedy:
			"That node can continue only under a new identity: stop it, run `althing backup`, and then `althing restore --start` with an empty data directory. The other members approve its return.",
		at: new Date(unixMs).toISOString(),
		known: noteOf(known),
		shown: noteOf(shown),
		logKeys: [...new Set([known, shown].map(({ keys }) => formatVerifierKey(logKeyOf(keys))))],
	};
}

/**
 * Returns the checks for `althing doctor`. Alarms about former members stay on record but are not reported.
 */
export function witnessingChecks({ logs, signedSize }: WitnessingView, lacksWitnesses: boolean): Check[] {
	const name = "audit log";
	const alarms = logs.flatMap(({ self, member, alarm }): Check[] =>
		alarm && member
			? [{ name, state: self ? "failed" : "warning", detail: alarm.message, remedy: alarm.remedy }]
			: [],
	);
	if (alarms.some(({ state }) => state === "failed")) return alarms;
	const detail = `${signedSize} entries signed`;
	const own: Check = lacksWitnesses
		? {
				name,
				state: "warning",
				detail: `${detail}, but too few members cosign`,
				remedy: "run `althing peers` to see which members are offline",
			}
		: { name, state: "ok", detail };
	return [own, ...alarms];
}
