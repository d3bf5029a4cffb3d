/** Starts the console, the web page that Blumfeld serves on the port of its HTTP API. */
import './older-browsers.ts';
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
