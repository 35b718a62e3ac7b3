/** The worker thread that runs tight accountant queries. */
import { type Stated, type TightQuery, tightAnswer } from "../../src/privacy/budget/statement.ts";
import { serveTasks } from "../workers/serveTasks.ts";

serveTasks<TightQuery, Stated>((query) => ({ result: tightAnswer(query) }));
