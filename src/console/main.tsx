/** Starts the console, which a broker serves at the address of its control interface. */
import { render } from 'preact';
import { installLinkNavigation } from './navigation.ts';
import { installKeyboardShortcuts } from './shell/keys.ts';
import { Shell } from './shell/shell.tsx';
import { applyTheme } from './shell/theme.ts';
import { installRenderScheduler } from './rendering.ts';

installRenderScheduler();
applyTheme();
installLinkNavigation();
installKeyboardShortcuts();

const page = document.getElementById('page');
if (page !== null) render(<Shell />, page);
