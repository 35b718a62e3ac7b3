/** The worker thread that typesets a job's report. */
import { serveTasks } from "../../workers/serveTasks.ts";
import { type ReportContent, type Typesetting, typeset } from "./typeset.ts";

serveTasks<Typesetting, ReportContent>(async (task) => ({ result: await typeset(task) }));
