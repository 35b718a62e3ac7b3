/** The checks of `althing doctor` on schedules, whose jobs nobody may be watching. */
import type { ScheduleView } from "../api/jobs/schedules.ts";
import type { DoctorReport } from "../api/operations/node.ts";

/** Warns about each schedule that is blocked, or whose last job ended without a result. */
export function scheduleChecks(schedules: readonly ScheduleView[]): DoctorReport["checks"] {
	return schedules.map(({ name: schedule, problem, runs, nextAt }) => {
		const name = `schedule ${schedule}`;
		const last = runs.length === 0 ? undefined : (runs.at(-1)?.state ?? "unknown");
		const isLost = ["failed", "rejected", "expired", "missed", "unknown"].includes(last ?? "");
		const detail = problem?.message ?? (isLost ? `the state of its last job is ${last}` : undefined);
		if (detail === undefined) return { name, state: "ok", detail: `the next job is due at ${nextAt}` };
		return { name, state: "warning", detail, remedy: `see \`althing schedule show ${schedule}\`` };
	});
}
