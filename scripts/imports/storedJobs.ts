/** Keeps knowledge of earlier releases out of the code that computes, so that every job computes in one way. */
import type { Import } from "./graph.ts";
import { contains, under } from "./paths.ts";

const STORED = "src/jobs/stored/";

/** The code that opens an earlier release's store. */
const MIGRATION = under("node/", "store/ backup/ jobs/state/jobStates");

/** The code that shows or exports a finished result. */
const DISPLAY = [
	...under(
		"node/",
		"cli/jobs/jobText jobs/status/ jobs/reporting/ jobs/state/memberAnswers monitoring/advisories",
	),
	...under("node/models/", "card cost/fileTrainings fits/ models storedMetrics trainedReport/development"),
	"src/techniques/psi/disclosure.ts",
	...under(
		"src/techniques/study/",
		"results/ job/labeledWarnings job/storedSetting tableOne/wideBounds validation/section",
	),
];

/** Returns why a file must not import from `src/jobs/stored/`, if it does. Type imports count too. */
export function findStoredProblem({ file, target }: Import): string | undefined {
	if (!contains(STORED, target)) return undefined;
	if ([STORED, ...MIGRATION, ...DISPLAY].some((path) => contains(path, file))) return undefined;
	return `only the migration and display code of scripts/imports/storedJobs.ts may import ${target}`;
}
