package server

func abortOnCrash() {}
