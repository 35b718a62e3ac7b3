/** Opens the stores and services that the jobs of one federation share, and that need no other part to call back. */

import { KeyChecks } from "./admission/keyChecks.ts";
import { StartingParameters } from "./admission/startingParameters.ts";
import { StudyNotes } from "./admission/studyNotes.ts";
import { timeLimitsOf } from "./admission/timeLimits.ts";
import { TravelingCode } from "./admission/travelingCode.ts";
import type { JobsOptions } from "./jobsOptions.ts";
import { KnownJobs } from "./knownJobs.ts";
import { Protocols } from "./protocols.ts";
import { Runs } from "./runs/runs.ts";
import { Absences } from "./runtime/absences.ts";
import { AttendedClock } from "./runtime/attendedClock.ts";
import { Departures } from "./runtime/departures.ts";
import { JobSlots } from "./runtime/jobSlots.ts";
import { StartBeacons } from "./runtime/startBeacons.ts";
import { TrainerErrors } from "./runtime/trainerErrors.ts";
import { Withdrawals } from "./runtime/withdrawals.ts";
import { Shutdown } from "./shutdown.ts";
import { JobEntries } from "./state/auditEntries.ts";
import { ClosedJobs } from "./state/closedJobs.ts";
import { DueModels } from "./state/dueModels.ts";
import { JobStates } from "./state/jobStates.ts";
import { MemberAnswers } from "./state/memberAnswers.ts";
import { RecordKeeping } from "./state/recordKeeping.ts";
import { RoundHistory } from "./state/roundHistory.ts";
import { SetAsideJobs } from "./state/setAsideJobs.ts";
import { CoordinatorWaits } from "./status/coordinatorWaits.ts";
import { ResultSplits } from "./status/resultSplits.ts";
import { trainerDelayText } from "./status/trainerDelay.ts";
import { LocalWork } from "./tasks/localWork.ts";

const SLOT_PATIENCE = { firstRoundMs: 5_000, anyRoundMs: 120_000 };

export type SharedParts = Readonly<Awaited<ReturnType<typeof openSharedParts>>>;

export async function openSharedParts(options: JobsOptions) {
	const { store, limits, log } = options;
	const closed = new ClosedJobs(options);
	const states = await JobStates.open(store, options.nowMs, closed);
	const notes = await StudyNotes.open(store);
	const setAside = new SetAsideJobs(store.audit, states);
	const work = new LocalWork({ ...options, ...timeLimitsOf(limits), notes });
	const runs = new Runs(work, options.of);
	const absences = new Absences(options);

	const trainerErrors = new TrainerErrors(options);
	return {
		states,
		closed,
		setAside,
		notes,
		work,
		runs,
		absences,
		known: new KnownJobs(options, { states, closed, setAside, notes }),
		history: new RoundHistory(store, options.of),
		dueModels: new DueModels(store.blobs, (job, err) =>
			log.error({ job, err }, "could not record the model of the job's last round"),
		),
		answers: new MemberAnswers(store),
		keeping: new RecordKeeping(store, options.budgets),
		entries: new JobEntries(options),
		keyChecks: new KeyChecks(options.datasets, options.self.peer),
		protocols: new Protocols(options, work),
		starting: new StartingParameters({ ...options, models: options.startingModels }),
		code: new TravelingCode(options),
		slots: new JobSlots(limits.running, SLOT_PATIENCE),
		startBeacons: new StartBeacons(store, options.beacons),
		waits: new CoordinatorWaits(options),
		departures: new Departures(
			runs,
			absences,
			(job) => trainerDelayText(options.datasets.attachedJobs, job),
			trainerErrors,
		),
		trainerErrors,
		splits: new ResultSplits(options, states),
		withdrawals: new Withdrawals(),
		clock: new AttendedClock(),
		shutdown: new Shutdown(states, log),
	};
}
