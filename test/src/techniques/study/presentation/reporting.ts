/** A study's figures and tidy rows, as a node loads them for a report. */
import { loadReporting } from "#src/techniques/study/results/reporting.ts";

export const { figures: studyFigures, tidyRows } = await loadReporting();
