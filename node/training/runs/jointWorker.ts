/** Worker thread for the tasks of joint trainings. */
import { serveTasks } from "../../workers/serveTasks.ts";
import { TASKS, type Task } from "./tasks.ts";

serveTasks<Task, unknown>(async ({ name, input }) => ({ result: await TASKS[name](input as never) }));
